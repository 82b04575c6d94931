/* Judges a disk by regular looks. It counts looks instead of time, so a paused host does not blame its disk. */
import { assertNever } from '../../step.ts';

export const DISK_LOOK_MS = 3_000;
/** Space reserved for other peers' ops, which are small, and for LevelDB compaction. */
const FREE_BYTES_MIN = 8 * 1024 ** 2;
/** A full disk accepts writes again above these. The gap prevents flapping. */
const FREE_BYTES_AGAIN = 64 * 1024 ** 2;
const FREE_INODES_AGAIN = 100;
/** Longer than a hard disk takes to spin up. */
const HUNG_LOOKS = 5;
/** Without the device's counters, a busy disk is harder to tell from a hung one. */
const HUNG_LOOKS_UNCOUNTED = 8;
const FAILED_LOOKS = 2;
const SOUND_LOOKS = 5;

/** `missing` means that the folder was deleted or replaced, or that its disk was unmounted. */
export type DiskTrouble = 'full' | 'read-only' | 'failing' | 'hung' | 'missing';
export type DiskRoom = {
  readonly freeBytes: number;
  readonly totalBytes: number;
  readonly freeInodes: number;
};

export type DiskSight =
  | { readonly tag: 'room'; readonly room: DiskRoom }
  | { readonly tag: 'sound' }
  | { readonly tag: 'refused'; readonly trouble: Exclude<DiskTrouble, 'hung'> }
  /** The probe has not returned, but the disk is working. */
  | { readonly tag: 'busy' }
  | { readonly tag: 'stuck'; readonly hasCounters: boolean };

export type DiskHealth = {
  readonly isFull: boolean;
  readonly fault: DiskTrouble | null;
  /** The last kind of sight, and how often in a row it was seen. */
  readonly last: Exclude<DiskSight['tag'], 'room'>;
  readonly times: number;
};

export const SOUND_DISK: DiskHealth = { isFull: false, fault: null, last: 'sound', times: 0 };

export function stepDiskHealth(health: DiskHealth, sight: DiskSight): DiskHealth {
  if (sight.tag === 'room') {
    const [bytesMin, inodesMin] = health.isFull ? [FREE_BYTES_AGAIN, FREE_INODES_AGAIN] : [FREE_BYTES_MIN, 1];
    const isFull = sight.room.freeBytes < bytesMin || sight.room.freeInodes < inodesMin;
    // `fault` is `full` only where the free space does not explain it, as with a quota.
    return { ...health, isFull, fault: isFull && health.fault === 'full' ? null : health.fault };
  }
  // A slow answer must not restart the count of answers.
  if (sight.tag === 'busy' && health.last !== 'stuck') return health;
  const times = sight.tag === health.last ? health.times + 1 : 1;
  const next = { ...health, last: sight.tag, times };
  switch (sight.tag) {
    case 'busy':
      return next;
    case 'sound':
      return times >= SOUND_LOOKS ? { ...next, fault: null } : next;
    case 'refused':
      if (sight.trouble === 'full' && health.isFull) return next;
      return sight.trouble === 'read-only' || sight.trouble === 'missing' || times >= FAILED_LOOKS
        ? { ...next, fault: sight.trouble }
        : next;
    case 'stuck':
      return times >= (sight.hasCounters ? HUNG_LOOKS : HUNG_LOOKS_UNCOUNTED)
        ? { ...next, fault: 'hung' }
        : next;
    default:
      return assertNever(sight);
  }
}

export function troubleOf({ fault, isFull }: DiskHealth): DiskTrouble | null {
  return fault ?? (isFull ? 'full' : null);
}
