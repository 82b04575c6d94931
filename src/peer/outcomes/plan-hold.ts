/* Decides what follows from a release's failure. `src/ledger/releases/outcomes/fallback.ts` has the whole rule. */
import { misfitOf } from '../../dynos/placement/eligible.ts';
import type { WantedSlot } from '../../dynos/placement/types.ts';
import { knownSlots } from '../../dynos/placement/wanted.ts';
import { FORMAT_WITH_FALLBACKS } from '../../ledger/format.ts';
import { isInReach } from '../../ledger/reach.ts';
import { endangersData, fallbackOf, withFallbackCurrent } from '../../ledger/releases/outcomes/fallback.ts';
import { isHeldForErrors } from '../../ledger/releases/outcomes/must-answer.ts';
import { wantedFormation } from '../../ledger/releases/outcomes/outcome-of.ts';
import type { Failure, Hold } from '../../ledger/releases/outcomes/outcome-types.ts';
import { holdOf, standingOf } from '../../ledger/releases/outcomes/standing.ts';
import type { Release } from '../../ledger/releases/release-types.ts';
import { haveUpgraded } from '../../upgraded.ts';
import { isSound } from '../routes/serving-dynos.ts';
import { liveDynos } from './live-dynos.ts';
import type { AnswerSight } from './step-answers.ts';
import { longStarts } from '../dynos/long-starts.ts';
import { LONG_START_MS } from '../../dynos/life/timeouts.ts';

/** A release that passes as a test dyno but fails with visitors must not come back for ever. */
const ROUNDS_MAX = 3;

export type Evidence = {
  readonly failure: Failure;
  /** The process type of the dyno that crashed, if one did. */
  readonly crashed: string | undefined;
  /** Whether something that the app needs was away meanwhile. */
  readonly isExcused: boolean;
  readonly watchedMs: number;
};

/** Undefined if Kith has no release to go back to. */
export function planHold(
  sight: AnswerSight,
  { failure, crashed, isExcused, watchedMs }: Evidence,
): Hold | undefined {
  const { view, app, release, peers } = sight;
  const fallback = fallbackOf(app, release);
  if (fallback?.slug == null || release.id !== app.current || failure.cause === 'visitor_errors')
    return undefined;
  if (!haveUpgraded(peers, FORMAT_WITH_FALLBACKS) || !isInReach(app, fallback.slug)) return undefined;
  const types = wantedFormation(app, release).map(({ type }) => type);
  const main = types.includes('web') ? ['web'] : types;
  const up = liveDynos(app, peers).filter(({ type, phase }) => phase === 'up' && main.includes(type));
  const serves = up.some(
    (dyno) =>
      dyno.release === release.id && dyno.crashes === 0 && (dyno.type !== 'web' || isSound(view, app, dyno)),
  );
  // The failure is older than the upgrade, so Kith only keeps what has been serving since.
  if (standingOf(release) === 'unguarded' && (serves || !up.some((dyno) => dyno.release === fallback.id)))
    return undefined;
  const round = holdOf(release)?.round ?? 0;
  const isErring = failure.cause === 'errors';
  if (isErring && !isHeldForErrors(view, app, release)) return { round, stage: 'accepted', type: 'web' };
  const type = isErring ? 'web' : (crashed ?? (serves ? undefined : stuckType(sight, fallback, failure)));
  if (type === undefined || endangersData(app, fallback))
    return { round, stage: serves && !isErring ? 'accepted' : 'trying', type: type ?? main[0] ?? '' };
  if (failure.cause !== 'crash' && mayFinishStart(sight, type, watchedMs))
    return { round, stage: 'trying', type };
  if (round >= ROUNDS_MAX) return { round, stage: 'ended', type };
  return { round, stage: isExcused ? 'excused' : 'held', type };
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
