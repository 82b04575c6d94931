/*
 * Leaves room on a site's uplink. TCP sends until the modem's buffer is full, and a card payment then waits seconds
 * behind a download. So the site acknowledges each unit, and the office limits how many are under way: as many as arrive
 * within the link's least round trip plus a short queue. When other traffic builds a queue, the download gives way.
 *
 * @see RFC 6817 (LEDBAT), for the idea and the target
 */

export const UNIT_BYTES = 4 * 1024;
export const QUEUE_MS = 100;
const [WINDOW_MIN, WINDOW_FIRST, WINDOW_MAX] = [2, 8, 512];
/** A route may get longer, so the sender lets the queue drain and starts afresh after this time. */
export const PACE_LIFE_MS = 120_000;

export type Pace = {
  /** How many units may be unacknowledged. */
  readonly window: number;
  readonly leastMs: number;
  /** A round ends when a unit that was sent during it is acknowledged. */
  readonly round: { readonly beganAt: number; readonly leastMs: number; readonly unitsPerMs: number };
};

/** `ahead` counts the units that were unacknowledged once this one was sent. */
export type SentUnit = { readonly at: number; readonly ahead: number };

export function firstPace(now: number): Pace {
  return { window: WINDOW_FIRST, leastMs: Infinity, round: newRound(now) };
}

export function stepPace(pace: Pace, acknowledged: SentUnit, now: number): Pace {
  const tripMs = Math.max(1, now - acknowledged.at);
  const leastMs = Math.min(pace.leastMs, tripMs);
  const round = {
    beganAt: pace.round.beganAt,
    leastMs: Math.min(pace.round.leastMs, tripMs),
    unitsPerMs: Math.max(pace.round.unitsPerMs, acknowledged.ahead / tripMs),
  };
  // The first unit alone says nothing about the link's rate.
  if (pace.leastMs === Infinity) return { ...pace, leastMs, round: { ...round, beganAt: now } };
  if (acknowledged.at < round.beganAt) return { ...pace, leastMs, round };
  // Without a queue, a long link may double its rate.
  const extraMs = round.leastMs - leastMs < QUEUE_MS / 4 ? Math.max(QUEUE_MS, leastMs) : QUEUE_MS;
  const fitting = Math.round(round.unitsPerMs * (leastMs + extraMs));
  const window = Math.max(WINDOW_MIN, Math.min(fitting, 2 * pace.window, WINDOW_MAX));
  return { window, leastMs, round: newRound(now) };
}

function newRound(now: number): Pace['round'] {
  return { beganAt: now, leastMs: Infinity, unitsPerMs: 0 };
}
