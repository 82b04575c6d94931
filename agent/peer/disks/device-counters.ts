import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import type { Mount } from '../../../src/dynos/folders/mount-table.ts';

export type DeviceCounters = {
  /** Completed requests. */
  readonly reads: number;
  readonly writes: number;
  readonly writtenBytes: number;
  readonly inFlight: number;
  /** The time with any request in flight, and the sum of the times of reads and writes. */
  readonly busyMs: number;
  readonly waitMs: number;
};

/**
 * Null for a file system without one block device, such as NFS or ZFS. Needs neither the disk nor the thread pool.
 * @see Documentation/block/stat.rst in Linux
 */
export function deviceCounters({ device, source }: Mount): DeviceCounters | null {
  // btrfs has a made-up device number.
  for (const dir of [`/sys/dev/block/${device}`, `/sys/class/block/${basename(source)}`]) {
    try {
      const fields = readFileSync(`${dir}/stat`, 'latin1').trim().split(/\s+/).map(Number);
      const [reads = 0, , , , writes = 0, , sectors = 0, , inFlight = 0, , , discards = 0] = fields;
      const [, , , readMs = 0, , , , writeMs = 0, , busyMs = 0] = fields;
      const times = { busyMs, waitMs: readMs + writeMs };
      // The counting can be turned off.
      if (reads + writes > 0)
        return { reads, writes: writes + discards, writtenBytes: sectors * 512, inFlight, ...times };
    } catch {
      // Not a block device.
    }
  }
  return null;
}

/** A frozen file system still reads, so reads count only while they keep the device occupied. */
export function hasWorked(before: DeviceCounters, now: DeviceCounters): boolean {
  return (
    now.writes !== before.writes || (now.reads !== before.reads && before.inFlight > 0 && now.inFlight > 0)
  );
}
