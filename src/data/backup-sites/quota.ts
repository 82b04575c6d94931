import { FLOOR_MIB } from '../../lib/limits/disk-need.ts';
import { reserveMiB } from '../../lib/limits/disk-reserve.ts';

/** Of the disk, if the box's owner has set no quota. */
const DEFAULT_SHARE = 0.8;
/** Of the quota. A prune must write a lock and an index before it can delete anything. */
const UPKEEP_SHARE = 0.01;
const BLOCK_BYTES = 4_096;

export const FULL_HINT =
  'Raise backup-quota on its box, give it a larger disk, or delete backups. Deleted backups free their space after a week';

export const OFFICE_FULL_HINT = 'At the office, raise the setting sites-quota, or free some disk space';

export type Disk = { readonly totalBytes: number; readonly freeBytes: number };
export type Room = { readonly quotaBytes: number; readonly roomBytes: number; readonly upkeepBytes: number };

/** `upkeepBytes` is the room for restic's locks and indexes. A share that reports no size has only the quota. */
export function roomAtSite(
  usedBytes: number,
  quota: number | null,
  disk: Disk,
  keepsReserve: boolean = false,
): Room {
  const quotaBytes = quota ?? Math.floor(disk.totalBytes * DEFAULT_SHARE);
  const onDisk = disk.totalBytes === 0 ? Infinity : disk.freeBytes - FLOOR_MIB * 1024 ** 2;
  const upkeepBytes = Math.max(0, Math.min(quotaBytes - usedBytes, onDisk));
  const forUpkeep = Math.ceil((usedBytes + upkeepBytes) * UPKEEP_SHARE);
  // Upkeep may use the disk's reserve, because it frees space.
  const aboveReserve =
    keepsReserve && disk.totalBytes > 0
      ? disk.freeBytes - reserveMiB(disk.totalBytes / 1024 ** 2) * 1024 ** 2
      : Infinity;
  return { quotaBytes, roomBytes: Math.max(0, Math.min(upkeepBytes - forUpkeep, aboveReserve)), upkeepBytes };
}

/** What a file counts towards the quota. Even an empty one takes room. */
export function costOfFile(bytes: number): number {
  return Math.max(1, Math.ceil(bytes / BLOCK_BYTES)) * BLOCK_BYTES;
}
