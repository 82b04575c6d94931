/*
 * Which lines are too old, on a host whose clock may be wrong now, or may have been wrong then.
 *
 * - Time counts if the agent has seen it pass, or if the host logged during it. Any other stretch may be a jump of the
 *   clock, and counts as about a day at most.
 * - A segment is never older than one that was begun before it. That keeps the lines of a boot in 1970.
 * - Lines from the future expire once the clock has been steady for the whole retention.
 */
import type { Segment } from './segment.ts';

const HOUR_US = 3_600e6;
/** A segment spans up to a day, and only its ends are known. */
const SILENCE_US_MAX = 25 * HOUR_US;

/** `steadyMs` is how long the agent has run since the clock last jumped. */
export type LogClock = { readonly nowMs: number; readonly steadyMs: number };

export class Expiry {
  /** Older lines have expired, unless they were misdated. */
  readonly horizonUs: number;
  /** The first segment that is known to have begun after the horizon. */
  readonly #youngNumber: number;
  readonly #futureUs: number;

  /** @param segments those of all apps */
  constructor(segments: readonly Segment[], clock: LogClock, retentionMs: number) {
    const nowUs = clock.nowMs * 1_000;
    this.horizonUs = horizonOf(segments, clock, retentionMs);
    this.#futureUs = clock.steadyMs >= retentionMs ? nowUs + SILENCE_US_MAX : Infinity;
    this.#youngNumber = segments.reduce(
      (first, { minUs, number }) =>
        minUs >= this.horizonUs && minUs <= nowUs ? Math.min(first, number) : first,
      Infinity,
    );
  }

  hasExpired({ number, maxUs }: Segment): boolean {
    return number < this.#youngNumber && (maxUs < this.horizonUs || maxUs > this.#futureUs);
  }

  /** Returns the test for the lines of the app that has these segments. */
  ofLines(
    segments: readonly Segment[],
  ): (line: { readonly timeUs: number; readonly seq: number }) => boolean {
    const youngSeq = segments.reduce(
      (first, { number, firstSeq }) => (number >= this.#youngNumber ? Math.min(first, firstSeq) : first),
      Infinity,
    );
    return ({ timeUs, seq }) => timeUs < this.horizonUs && seq < youngSeq;
  }
}

function horizonOf(segments: readonly Segment[], { nowMs, steadyMs }: LogClock, retentionMs: number): number {
  const hours = new Set<number>();
  for (const { minUs, maxUs } of segments)
    hours.add(Math.floor(minUs / HOUR_US)).add(Math.floor(maxUs / HOUR_US));
  let atUs = (nowMs - steadyMs) * 1_000;
  let leftUs = (retentionMs - steadyMs) * 1_000;
  for (const hour of [...hours].sort((a, b) => b - a)) {
    const passedUs = Math.min(atUs - hour * HOUR_US, SILENCE_US_MAX);
    if (passedUs <= 0) continue;
    if (passedUs >= leftUs) break;
    leftUs -= passedUs;
    atUs = hour * HOUR_US;
  }
  return Math.round(atUs - leftUs);
}
