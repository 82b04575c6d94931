/*
 * Redis forgets its replication offset at a restart. So while the data changes, the primary's agent writes a numbered
 * stamp into it once a second. Stamps reach disk and follower in order with the apps' writes, so the last one tells how
 * much a copy has.
 *
 * Two copies that have parted use the same numbers for different writes. Each stamp therefore names its timeline, and the
 * data lists where earlier timelines ended.
 */

/** A copy from an older timeline is kept, since nothing proves that the primary has its writes. */
const ENDS_MAX = 200;
/** A little more than Redis's interval between two fsyncs. */
const SAMPLE_MS = 1_200;
const SAMPLES = 3;

export type Stamp = {
  /** Empty, and `number` 0, in data without a stamp. */
  readonly timeline: string;
  readonly number: number;
  /** Names the server's process and its count of changes, including this stamp. */
  readonly changes: string;
};

/** Stamp numbers that were seen while no fsync was running, oldest first. */
export type Samples = readonly { readonly number: number; readonly at: number }[];

export function parseStamp(text: string | null): Stamp {
  const [, timeline = '', number = '0', changes = ''] = /^(\w+):(\d{1,15}) ?(.*)$/.exec(text ?? '') ?? [];
  return { timeline, number: Number(number), changes };
}

export function writeStamp({ timeline, number, changes }: Stamp): string {
  return `${timeline}:${number} ${changes}`;
}

/** Adds the last stamp of a timeline to the list of ends. */
export function withEnd(ends: string | null, { timeline, number }: Stamp): string {
  return [...(ends?.split(',') ?? []), `${timeline}:${number}`].slice(-ENDS_MAX).join(',');
}

/** Whether data with the stamp `last` and these ends has all writes up to `stamp`. */
export function contains(last: Stamp, ends: string | null, stamp: Stamp): boolean {
  return [last, ...(ends ?? '').split(',').map(parseStamp)].some(
    ({ timeline, number }) => timeline === stamp.timeline && number >= stamp.number,
  );
}

/** A copy that has kept running compares higher, because a restart may have cost the writes after the stamp. */
export function positionOf(number: number, hasKeptRunning: boolean): number {
  return 2 * number + Number(hasKeptRunning);
}

/** @param now from a monotonic clock, in ms */
export function withSample(samples: Samples, number: number, now: number): Samples {
  if (now - (samples.at(-1)?.at ?? -Infinity) < SAMPLE_MS) return samples;
  return [...samples, { number, at: now }].slice(-SAMPLES);
}

/**
 * The last stamp that would survive a power cut, or 0. Redis 7.0 does not report it. But it writes its buffer right after
 * the first sample, starts an fsync right after the second at the latest, and has finished that by the third.
 */
export function storedNumber(samples: Samples): number {
  return samples.length < SAMPLES ? 0 : Math.min(...samples.map(({ number }) => number));
}
