import type { DiskFact } from '../../facts.ts';
import type { PeerEvent } from '../events.ts';
import type { Work } from '../work.ts';
import { volumeRoomMiB } from '../../lib/limits/disk-need.ts';
import { keepsReserve } from '../../lib/limits/disk-reserve.ts';

/** Disk and memory use change constantly, so only changes above these thresholds are published. */
const MEMORY_SHARE = 0.05;
const FREE_DISK_SHARE = 0.1;
const FREE_DISK_MIB = 64;

/** Stores a measurement for publication if it differs enough from the previous one. */
export function onResources(work: Work, { disk, memoryUsedMiB }: PeerEvent & { tag: 'resources' }): void {
  const { state } = work;
  const known = state.resources;
  const isDiskNews = known === null || isNews(known.disk, disk);
  const memoryNewsMiB = state.identity.capacity.memoryMiB * MEMORY_SHARE;
  const isMemoryNews = known === null || Math.abs(known.memoryUsedMiB - memoryUsedMiB) > memoryNewsMiB;
  if (!isDiskNews && !isMemoryNews) return;
  state.resources = { disk, memoryUsedMiB };
  if (isDiskNews) work.replan = true;
}

function isNews(known: DiskFact, disk: DiskFact): boolean {
  return (
    (['trouble', 'isVolumesOnly', 'isStalled', 'uses'] as const).some((key) => known[key] !== disk[key]) ||
    // A copy stops right at the reserve, so only a clear way out of it is news.
    (keepsReserve(known) ? !keepsReserve(disk) : keepsReserve(disk, FREE_DISK_MIB * 1024 ** 2)) ||
    isRoomNews(known.freeMiB, disk.freeMiB) ||
    isRoomNews(volumeRoomMiB(known), volumeRoomMiB(disk))
  );
}

/** The threshold shrinks as the disk fills. */
function isRoomNews(knownMiB: number, freeMiB: number): boolean {
  return Math.abs(knownMiB - freeMiB) > Math.max(FREE_DISK_MIB, knownMiB * FREE_DISK_SHARE);
}
