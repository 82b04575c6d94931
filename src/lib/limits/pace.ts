/*
 * Paces bulk data by the delay that it causes. TCP sends until the modem's buffer is full, and Linux collects seconds of
 * writes for an SD card. A card payment or a commit then waits behind them. So only as much is under way as gets through
 * within the least delay plus a short queue. When others build a queue, the bulk data gives way.
 *
 * On a link, the receiver acknowledges units. A disk acknowledges one step at a time, by ending its flush.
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

/** Up to this size, data waits for its writer's own sync. */
export const BULK_BYTES = 1024 ** 2;
/** Shorter than on a link, because one commit queues for the disk several times. */
const DISK_QUEUE_MS = 25;
const [STEP_BYTES_MIN, STEP_BYTES_MAX] = [128 * 1024, 16 * 1024 ** 2];
/** However long others make each flush, steps of up to `FLOOR_BYTES_MAX` keep this rate. */
export const DISK_BYTES_PER_MS_MIN = 512;
const FLOOR_BYTES_MAX = 2 * 1024 ** 2;
/** Every so often a step has the least size, which shows what a flush costs by itself. */
const PROBE_EVERY = 16;

export type DiskPace = { readonly stepBytes: number; readonly leastMs: number; readonly untilProbe: number };

export const FIRST_DISK_PACE: DiskPace = { stepBytes: STEP_BYTES_MIN, leastMs: Infinity, untilProbe: 0 };

export function nextStepBytes({ stepBytes, untilProbe }: DiskPace): number {
  return untilProbe > 0 ? stepBytes : STEP_BYTES_MIN;
}

export function stepDiskPace(pace: DiskPace, bytes: number, flushMs: number): DiskPace {
  const tookMs = Math.max(1, flushMs);
  // One unlucky probe must not allow a long queue.
  if (pace.untilProbe === 0 && bytes < 2 * STEP_BYTES_MIN)
    return { ...pace, leastMs: Math.min(tookMs, 2 * pace.leastMs + 5), untilProbe: PROBE_EVERY };
  const leastMs = Math.min(pace.leastMs, tookMs);
  // A hard disk needs longer steps, or it would do little but seek.
  const extraMs = Math.min(Math.max(DISK_QUEUE_MS, 2 * leastMs), QUEUE_MS);
  const fitting = (bytes / tookMs) * (leastMs + extraMs);
  const floor = Math.max(STEP_BYTES_MIN, Math.min(DISK_BYTES_PER_MS_MIN * tookMs, FLOOR_BYTES_MAX));
  const wanted = Math.min(Math.max(floor, fitting), 2 * pace.stepBytes, STEP_BYTES_MAX);
  const stepBytes = Math.ceil(wanted / UNIT_BYTES) * UNIT_BYTES;
  return { stepBytes, leastMs, untilProbe: Math.max(0, pace.untilProbe - 1) };
}
