import type { App } from '../../ledger/apps/app-types.ts';
import { endangersData, fallbackOf } from '../../ledger/outcomes/fallback.ts';
import type { Hold, Launch } from '../../ledger/outcomes/outcome-types.ts';
import { holdOf, holdRank, lastLaunch } from '../../ledger/outcomes/standing.ts';
import type { Release } from '../../ledger/releases/release-types.ts';

/** The log lines for a launch that was just recorded. Each stage of a hold repeats the failure, so they tell only news. */
export function outcomeLines(
  app: App,
  release: Release,
  { failure, hold, aftermath }: Launch,
): readonly string[] {
  const { label, launches = [] } = release;
  if (failure === null) {
    const isFirst = launches.filter((each) => each.failure === null && !each.isCanary).length === 1;
    const told = launches.find((each) => each.aftermath?.turn === (aftermath?.turn ?? 0) - 1)?.aftermath
      ?.warning;
    const warning = aftermath?.warning?.cause === told?.cause ? undefined : aftermath?.warning;
    return [
      ...(isFirst && holdOf(release) !== undefined ? [`Release ${label} is live`] : []),
      ...(warning === undefined ? [] : [`Release ${label} may be broken: ${warning.reason}`]),
    ];
  }
  const failed = `Release ${label} failed: ${failure.reason}`;
  const fallback = fallbackOf(app, release);
  if (hold === undefined || fallback === undefined) return [failed];
  const before = lastLaunch(launches.filter((each) => each.hold && holdRank(each.hold) < holdRank(hold)));
  const ended = hold.stage === 'ended' ? [`Kith has stopped trying release ${label}`] : [];
  if (isHeld(before?.hold)) return hold.stage === 'trying' ? [`Trying release ${label} again`] : ended;
  if (isHeld(hold))
    return [failed, `Release ${fallback.label} still serves, and ${label} is held back`, ...ended];
  const news = before?.failure?.reason === failure.reason ? [] : [failed];
  if (hold.stage === 'accepted') return [...news, `Release ${label} serves in spite of its failure`];
  return endangersData(app, fallback)
    ? [...news, `Not going back to ${fallback.label}, because ${label} may have changed the app's files`]
    : news;
}

function isHeld(hold: Hold | undefined): boolean {
  return hold !== undefined && hold.stage !== 'trying' && hold.stage !== 'accepted';
}
