/** One walk over a volume's files. */
export type Measurement = {
  readonly copy: string;
  readonly bytes: number;
  /** Wall ms. A wrong clock only moves the next walk. */
  readonly at: number;
  readonly tookMs: number;
  /** What was in use on its whole disk when the walk began. */
  readonly diskBytes: number;
};

/** A walk that is over within this time is cheap enough to repeat after any change. */
export const QUICK_WALK_MS = 3_000;
/** Keeps the walks over a large volume to a small part of the time. */
const REST_FACTOR = 20;
const LARGE_CHANGE_SHARE = 0.05;
/** A volume that may have doubled, and grown by this much, is measured without a rest. */
const URGENT_BYTES = 5 * 1024 ** 3;
const SMALL_CHANGE_MS = 7 * 24 * 3_600_000;

/** Whether a size may be outdated enough for another walk. The disk's total costs nothing, and wakes no disk. */
export function isWalkDue(last: Measurement, now: Pick<Measurement, 'copy' | 'at' | 'diskBytes'>): boolean {
  if (now.copy !== last.copy) return true;
  const changedBytes = Math.abs(now.diskBytes - last.diskBytes);
  if (changedBytes === 0) return false;
  if (last.tookMs < QUICK_WALK_MS || changedBytes > Math.max(last.bytes, URGENT_BYTES)) return true;
  const isLarge = changedBytes > last.bytes * LARGE_CHANGE_SHARE;
  return Math.abs(now.at - last.at) >= (isLarge ? last.tookMs * REST_FACTOR : SMALL_CHANGE_MS);
}
