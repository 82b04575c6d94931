/* Each check advises on its own subject. These two steps make one piece of advice out of all that a silent host causes. */
import { keepsOwnStep } from '../../api/monitoring/fold-effects.ts';
import { causesAmong, isShortage } from './causes.ts';
import { CUT_OFF_HINT, cutOffFrom } from './kinds/shared.ts';
import type { Problem } from './problem-types.ts';
import { KINDS, type ProblemId } from './problem.ts';
import { whyCutOff, type OwnSight } from './sight.ts';

/** How many hosts must run before the advice of these kinds can work. */
const HOSTS_NEEDED: ReadonlyMap<string, number> = new Map<ProblemId, number>([
  ['volume_no_copy', 2],
  ['database_no_copy', 2],
  ['database_no_follower', 2],
  ['live_copy_failing', 2],
  ['live_copy_stale', 2],
  ['live_copy_incomplete', 2],
  ['live_copy_no_failover', 3],
  ['database_no_witness', 3],
]);

/** On a host that is probably cut off, replaces each hint that would overrule the others. */
export function withoutTakeovers({ statuses }: OwnSight, problems: readonly Problem[]): readonly Problem[] {
  if (whyCutOff(statuses) === null) return problems;
  return problems.map((each) =>
    offersTakeover(each) || each.id === 'live_copy_no_failover'
      ? { ...each, hint: CUT_OFF_HINT, remedy: undefined }
      : each,
  );
}

/** Sets `group`. A problem stays apart if it has another cause, or if that would hide a hint that can work now. */
export function markEffects(sight: OwnSight, problems: readonly Problem[]): readonly Problem[] {
  const running = sight.statuses.filter(({ verdict }) => verdict === 'alive').length;
  const causesOf = causesAmong(problems.filter((each) => !isShortage(each)));
  const hosts = problems.filter(({ id, severity }) => id === 'peer_not_alive' && severity === 'error');
  const covering = new Map(
    hosts.flatMap((host) => (host.effects ?? []).map(({ event, about }) => [`${event} ${about}`, host])),
  );
  const hostBehind = (each: Problem): Problem | undefined => {
    if (hosts.includes(each)) return each;
    const behind = causesOf(each).map(hostBehind);
    if (behind.includes(undefined)) return undefined;
    const awaited = hosts.find(({ host }) => host !== undefined && each.awaits?.includes(host) === true);
    if (awaited !== undefined) return awaited;
    const needed = HOSTS_NEEDED.get(each.id) ?? 0;
    if (running < needed && needed <= running + hosts.length) return behind[0] ?? hosts[0];
    if (each.remedy !== undefined) return offersTakeover(each) || keepsOwnStep(each) ? behind[0] : undefined;
    return behind[0] ?? covering.get(`${KINDS.get(each.id)?.alarm?.event} ${each.about}`);
  };
  const marked = problems.map((each) => {
    const group = hostBehind(each)?.about;
    return group === undefined ? each : { ...each, group };
  });
  return joinCutOff(sight, marked);
}

/** Without a majority, the silent hosts share one diagnosis. A host whose router answers has its own. */
function joinCutOff({ statuses, looks }: OwnSight, problems: readonly Problem[]): readonly Problem[] {
  const cutOff = whyCutOff(statuses);
  const silent = problems.filter(
    ({ id, host }) => id === 'peer_not_alive' && host !== undefined && looks?.get(host)?.isOn !== true,
  );
  const [first] = silent;
  if (cutOff === null || first?.group === undefined) return problems;
  const names = silent.flatMap(({ involves }) => involves?.hosts ?? []);
  return problems.map((each) => {
    if (each === first) return { ...each, message: cutOffFrom(cutOff, names) };
    return silent.some((host) => host === each || host.about === each.group)
      ? { ...each, group: first.group }
      : each;
  });
}

function offersTakeover({ id, remedy }: Problem): boolean {
  const usesCopy = remedy?.type === 'recover_volume' || remedy?.type === 'promote_follower';
  return usesCopy && (id === 'live_copy_available' || id === 'database_down');
}
