/* Each check advises on its own subject. These two steps make one piece of advice out of all that a silent host causes. */
import { causesAmong } from './causes.ts';
import { CUT_OFF_HINT } from './kinds/shared.ts';
import type { Problem } from './problem-types.ts';
import { KINDS } from './problem.ts';
import { whyCutOff, type OwnSight } from './sight.ts';

/** On a host that is probably cut off, replaces each hint that would overrule the others. */
export function withoutTakeovers({ statuses }: OwnSight, problems: readonly Problem[]): readonly Problem[] {
  if (whyCutOff(statuses) === null) return problems;
  return problems.map((each) =>
    offersTakeover(each) || each.id === 'live_copy_no_failover'
      ? { ...each, hint: CUT_OFF_HINT, remedy: undefined }
      : each,
  );
}

/** Sets `silent_peer`. A problem with a further cause, or with a step that the host's finding lacks, stays apart. */
export function markEffects(problems: readonly Problem[]): readonly Problem[] {
  const causesOf = causesAmong(problems);
  const hosts = problems.filter(({ id, severity }) => id === 'peer_not_alive' && severity === 'error');
  const covering = new Map(
    hosts.flatMap((host) => (host.effects ?? []).map(({ event, about }) => [`${event} ${about}`, host])),
  );
  const hostBehind = (each: Problem): Problem | undefined => {
    if (hosts.includes(each)) return each;
    const behind = causesOf(each).map(hostBehind);
    if (behind.includes(undefined)) return undefined;
    if (each.remedy !== undefined) return offersTakeover(each) ? behind[0] : undefined;
    return behind[0] ?? covering.get(`${KINDS.get(each.id)?.alarm?.event} ${each.about}`);
  };
  return problems.map((each) => {
    const peer = hostBehind(each)?.about;
    return peer === undefined ? each : { ...each, silent_peer: peer };
  });
}

function offersTakeover({ id, remedy }: Problem): boolean {
  const usesCopy = remedy?.type === 'recover_volume' || remedy?.type === 'promote_follower';
  return usesCopy && (id === 'live_copy_available' || id === 'database_down');
}
