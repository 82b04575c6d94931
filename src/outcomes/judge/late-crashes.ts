/* Counts a release's crashes once it is live. They cause a warning, or send a new worker back if it never stays up. */
import { CRASHES_FORGIVEN_MS } from '../../lib/limits/crashes.ts';
import { liveDynos, type LiveDyno } from '../../lib/reports/live-dynos.ts';
import { CRASHES_FINAL, WORKER_PROVEN_MS, FIRST_CRASH_MS } from '../limits.ts';
import { endangersData, fallbackOf, isConfigChange } from '../../ledger/outcomes/fallback.ts';
import { wantedFormation } from '../../ledger/outcomes/outcome-of.ts';
import type { Warning } from '../../ledger/outcomes/outcome-types.ts';
import { isBarred } from '../../ledger/outcomes/resumed.ts';
import type { Habits } from './habits.ts';
import type { AnswerSight } from './step-answers.ts';
import { lacksService } from './step-retry.ts';

/** Times are by the judging peer's monotonic clock. */
export type LateCrashes = {
  /** The first look, or the last one in maintenance, which keeps the visitors away. */
  readonly beganAt: number;
  /** The count that each host last reported for each slot. A slot that moves starts from zero. */
  readonly reported: ReadonlyMap<string, number>;
  /** Each slot's crashes since the first look. A quick series counts once, because a short outage causes that. */
  readonly bySlot: ReadonlyMap<string, { readonly count: number; readonly at: number }>;
  readonly last: { readonly at: number; readonly news: string; readonly isTold: boolean } | null;
  readonly upSince: ReadonlyMap<string, number>;
  /** The types of which a dyno has run for long, or has ended with status 0. */
  readonly proven: ReadonlySet<string>;
};

export function stepLateCrashes(
  before: LateCrashes | null,
  habits: Habits,
  sight: AnswerSight,
  now: number,
): LateCrashes {
  const dynos = ownDynos(sight);
  const beganAt = before === null || sight.app.maintenance ? now : before.beganAt;
  const reported = new Map(before?.reported);
  const bySlot = new Map(before?.bySlot);
  let last = before?.last ?? null;
  for (const dyno of dynos) {
    const { peer, slot, type, index, crashes } = dyno;
    const known = reported.get(`${peer} ${slot}`) ?? 0;
    reported.set(`${peer} ${slot}`, crashes);
    const added = crashes < known ? crashes : crashes - known;
    if (before === null || added === 0 || isUsual(dyno, habits) || lacksService(sight)) continue;
    const { count, at } = bySlot.get(slot) ?? { count: 0, at: -Infinity };
    bySlot.set(slot, { count: count + Number(now - at >= sight.steadyMs), at: now });
    last = {
      at: now,
      news: `${type}.${index} ${dyno.hasEnded ? 'has ended with status 0, whereas the old one kept running' : 'has crashed since it went live'}`,
      isTold: last !== null || added > 1 || now - beganAt < FIRST_CRASH_MS,
    };
  }
  const up = dynos.filter(({ phase }) => phase === 'up');
  const upSince = new Map(up.map(({ dyno }) => [dyno, before?.upSince.get(dyno) ?? now]));
  const proven = dynos.filter(
    ({ dyno, hasEnded }) => hasEnded || now - (upSince.get(dyno) ?? now) >= WORKER_PROVEN_MS,
  );
  return {
    beganAt,
    reported,
    bySlot,
    last,
    upSince,
    proven: new Set([...(before?.proven ?? []), ...proven.map(({ type }) => type)]),
  };
}

function isUsual({ type, hasEnded }: LiveDyno, habits: Habits): boolean {
  return hasEnded ? habits.get(type) !== 'stays' : habits.get(type) === 'crashes';
}

/** Whether a crash is still possible that the release would be blamed for. */
export function mayStillCrash({ beganAt, last }: LateCrashes, now: number): boolean {
  return now - Math.max(last?.at ?? beganAt, beganAt) < CRASHES_FORGIVEN_MS;
}

/** Null if all is well, and undefined while that is not known. */
export function crashWarning(crashes: LateCrashes, now: number): Warning | null | undefined {
  if (!mayStillCrash(crashes, now)) return null;
  const { last } = crashes;
  return last?.isTold ? { cause: 'crashes', reason: last.news } : undefined;
}

/** The types that can send a release back after it is live: those of new code whose old dynos did not crash. */
export function workersOnTrial(habits: Habits, { app, release }: AnswerSight): readonly string[] {
  const fallback = fallbackOf(app, release);
  if (fallback === undefined || release.cause === 'rollback') return [];
  if (isConfigChange(release, fallback) || endangersData(app, fallback)) return [];
  return wantedFormation(app, release)
    .map(({ type }) => type)
    .filter((type) => type !== 'web' && habits.get(type) !== 'crashes' && !isBarred(app, type, fallback));
}

/** A dyno of one of these types, if all of that type have crashed and this one has done so at every start. */
export function hopelessWorker(
  { bySlot }: LateCrashes,
  types: readonly string[],
  sight: AnswerSight,
): LiveDyno | undefined {
  // A host that is cut off may be the only one on which the worker fails.
  if (2 * sight.peers.filter(({ verdict }) => verdict === 'alive').length < sight.peers.length)
    return undefined;
  const dynos = ownDynos(sight).filter(({ type }) => types.includes(type));
  const countOf = ({ slot }: LiveDyno): number => bySlot.get(slot)?.count ?? 0;
  return dynos.find(
    (dyno) =>
      dyno.crashes > 0 &&
      countOf(dyno) >= CRASHES_FINAL.lateWorker &&
      dynos.every((other) => other.type !== dyno.type || countOf(other) > 0),
  );
}

function ownDynos({ app, release, peers }: AnswerSight): readonly LiveDyno[] {
  return liveDynos(app, peers).filter((dyno) => dyno.release === release.id);
}
