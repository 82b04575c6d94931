/*
 * The rule for a release that does not work. The owner's last word wins.
 *
 * 1. Bad code. If new code cannot stay up, or fails where the old code answers well, the last live code runs again
 *    (`src/ledger/outcomes/fallback.ts`). It never runs on files that newer code may have changed. A process type that the owner
 *    has scaled to zero comes back only with the newest release (`src/ledger/outcomes/resumed.ts`).
 * 2. A var reaches the code that serves, without that code's release command. Code that is held back still gets its
 *    try with the var (`src/ledger/outcomes/stand-in.ts`).
 * 3. Web decides about new config. In an app without it, any type that stays up does. If it cannot stay up, or fails
 *    where the old config answers well, the old config serves on. If it works, no type goes back. A 503 after a change
 *    of config is the owner's order, except in a rollout to sites (`answers.ts`). Add-ons' vars are always current.
 * 4. Evidence is from now. Kith asks the old dyno too (`judge/old-answers.ts`), and time without visitors proves
 *    nothing. A new worker that crashes at every start goes back, even after the release was live
 *    (`judge/late-crashes.ts`). One that ends with status 0, as the old one did, has not failed (`judge/habits.ts`).
 * 5. Kith tells the rest, with the command that overrules it or goes back (`judge/aftermath.ts`).
 *
 * One peer gathers the evidence (`judge/step-launch.ts`), this file decides what follows from a failure, and
 * `src/ledger/outcomes/` records the result. `limits.ts` has the numbers, also for stack patches, updates and sites.
 */
import { misfitOf } from '../dynos/placement/eligible.ts';
import type { WantedSlot } from '../dynos/placement/types.ts';
import { knownSlots } from '../dynos/placement/wanted.ts';
import { isInReach } from '../ledger/reach.ts';
import {
  endangersData,
  fallbackOf,
  isConfigChange,
  withFallbackCurrent,
} from '../ledger/outcomes/fallback.ts';
import { isHeldForErrors, servesWeb } from '../ledger/outcomes/must-answer.ts';
import { wantedFormation, outcomeOf } from '../ledger/outcomes/outcome-of.ts';
import type { Failure, Hold } from '../ledger/outcomes/outcome-types.ts';
import { holdOf, standingOf } from '../ledger/outcomes/standing.ts';
import type { Release } from '../ledger/releases/release-types.ts';
import { isSound } from './serving-dynos.ts';
import { liveDynos, type LiveDyno } from '../lib/reports/live-dynos.ts';
import type { AnswerSight } from './judge/step-answers.ts';
import { longStarts } from '../peer/dynos/long-starts.ts';
import { LONG_START_MS } from '../dynos/life/timeouts.ts';
import { DOUBT_FACTOR, ROUNDS_MAX, WEB_WAIT_MS_MAX } from './limits.ts';
import type { Habits } from './judge/habits.ts';
import { isBarred } from '../ledger/outcomes/resumed.ts';

export type Evidence = {
  readonly failure: Failure;
  /** The process type of the dyno that crashed, if one did. */
  readonly crashed: string | undefined;
  /** Whether something that the app needs was away meanwhile. */
  readonly isExcused: boolean;
  readonly habits: Habits;
  readonly watchedMs: number;
  /** For how long each dyno of the release has been up, by its id. */
  readonly upMs: (dyno: string) => number;
};

/** Undefined if Kith has no release to go back to. `wait` puts off the record until the other dynos have shown more. */
export function planHold(sight: AnswerSight, evidence: Evidence): Hold | 'wait' | undefined {
  const { view, app, release } = sight;
  const { failure, crashed, isExcused, watchedMs } = evidence;
  if (release.id !== app.current || failure.cause === 'visitor_errors') return undefined;
  const before = holdOf(release);
  // Only a type that had no host until now can still fail a release that serves.
  if (
    before?.stage === 'accepted' &&
    (outcomeOf(app, release)?.cause !== 'unplaced' || crashed !== before.type)
  )
    return before;
  const { serves, mayServe, oldServes, unsteady } = lookAtTypes(sight, evidence);
  const isErring = failure.cause === 'errors';
  const round = before?.round ?? 0;
  const stay: Hold = {
    round,
    stage: serves && !isErring ? 'accepted' : 'trying',
    type: crashed ?? unsteady ?? '',
  };
  const fallback = fallbackOf(app, release);
  if (fallback?.slug == null || !isInReach(app, fallback.slug))
    return release.isForced === true && stay.stage === 'accepted' ? stay : undefined;
  // The failure is older than the upgrade, so Kith only keeps what has been serving since.
  if (standingOf(release) === 'unguarded' && (serves || mayServe || !oldServes))
    return serves ? stay : undefined;
  if (isErring && !isHeldForErrors(view, app, release)) return { round, stage: 'accepted', type: 'web' };
  const type = isErring ? 'web' : (crashed ?? (serves ? undefined : stuckType(sight, fallback, failure)));
  if (type === undefined) return stay;
  const hasWeb = servesWeb(app, release);
  const othersDecide = isConfigChange(release, fallback)
    ? hasWeb || serves || mayServe
    : hasWeb && (serves || mayServe) && isNoBetter(sight, evidence, fallback, type);
  if (type !== 'web' && othersDecide)
    return serves || watchedMs > WEB_WAIT_MS_MAX ? { ...stay, isTolerated: true } : 'wait';
  if (endangersData(app, fallback) || isBarred(app, type, fallback)) return stay;
  if (failure.cause !== 'crash' && mayFinishStart(sight, type, watchedMs))
    return { round, stage: 'trying', type };
  if (round >= ROUNDS_MAX) return { round, stage: 'ended', type };
  return { round, stage: isExcused ? 'excused' : 'held', type };
}

/** All but `unsteady` are about the main dynos: those of `web`, or any in an app without it. */
type Types = {
  /** One of the release has stayed up, and owes no answer. */
  readonly serves: boolean;
  /** One of the release has not crashed. */
  readonly mayServe: boolean;
  /** One of the fallback is up. */
  readonly oldServes: boolean;
  /** A type of which no dyno has stayed up. */
  readonly unsteady: string | undefined;
};

function lookAtTypes({ view, app, release, peers, steadyMs }: AnswerSight, { upMs }: Evidence): Types {
  const isSteady = (dyno: LiveDyno): boolean =>
    dyno.release === release.id &&
    upMs(dyno.dyno) >= steadyMs * (dyno.crashes > 0 ? DOUBT_FACTOR : 1) &&
    (dyno.type !== 'web' || isSound(view, app, dyno));
  const all = liveDynos(app, peers);
  const main = servesWeb(app, release) ? all.filter(({ type }) => type === 'web') : all;
  return {
    serves: main.some(isSteady),
    mayServe: main.some((dyno) => dyno.release === release.id && dyno.crashes === 0),
    oldServes: main.some((dyno) => dyno.release === release.fallback && dyno.phase === 'up'),
    unsteady: wantedFormation(app, release).find(
      ({ type }) => !all.some((dyno) => dyno.type === type && isSteady(dyno)),
    )?.type,
  };
}

/** Whether a return would gain nothing for this type, or send visitors to what is broken or was rolled back from. */
function isNoBetter(
  { app, release }: AnswerSight,
  { habits, isExcused }: Evidence,
  fallback: Release,
  type: string,
): boolean {
  const cause = outcomeOf(app, fallback)?.cause;
  return (
    release.cause === 'rollback' ||
    holdOf(release)?.isTolerated === true ||
    cause === 'errors' ||
    (habits.get(type) === 'crashes' && !isExcused) ||
    ((cause === 'crash' || cause === 'health_check') && holdOf(fallback)?.type === type)
  );
}

/** An image may migrate a database before it listens. It gets hours for that, and any time while its fallback serves. */
function mayFinishStart(
  { view, app, release, peers }: AnswerSight,
  type: string,
  watchedMs: number,
): boolean {
  const isCovered = knownSlots(view, app).some((slot) => slot.type === type && slot.fallback !== undefined);
  return (
    (isCovered || watchedMs < LONG_START_MS) &&
    longStarts(view, app, peers).some(
      (dyno) => dyno.type === type && dyno.release === release.id && dyno.crashes === 0,
    )
  );
}

/**
 * A type that is not up for a reason that its fallback would not have: its start never ends, or no host can run its slug.
 * Going back does nothing against a lack of hosts or memory, and would interrupt a slow download.
 */
function stuckType(
  { view, app, release, peers }: AnswerSight,
  fallback: Release,
  { cause }: Failure,
): string | undefined {
  const starting = liveDynos(app, peers).find(
    (dyno) =>
      cause === 'timeout' && dyno.release === release.id && (dyno.phase === 'starting' || dyno.crashes > 0),
  );
  const fits = (slot: WantedSlot): boolean =>
    peers.some(
      ({ verdict, facts }) => verdict === 'alive' && facts !== null && misfitOf({ facts }, slot) === null,
    );
  const former = new Set(
    knownSlots(view, withFallbackCurrent(app, fallback))
      .filter(fits)
      .map(({ slot }) => slot),
  );
  return (starting ?? knownSlots(view, app).find((slot) => former.has(slot.slot) && !fits(slot)))?.type;
}
