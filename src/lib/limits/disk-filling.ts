/* When a disk counts as filling up: well before it refuses a build, a copy or a backup. */
import type { PeerFacts } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import { activeBackupSchedules, backupRunsOf } from '../../ledger/backups/backup-duties.ts';
import type { View } from '../../ledger/view.ts';
import { GROWTH, reserveMiB } from './disk-reserve.ts';

/** The least distance from the reserve. One build can take this much. */
const MARGIN_MIB = 1024;
/** A large disk takes large files, but a twentieth of 20 TB is plenty. */
const LARGE_DISK = { share: 1 / 20, mibMax: 100 * 1024 };
/** The alarm ends at this multiple of the limit, so a disk that hovers around the limit is reported once. */
const ROOM_AGAIN = 1.25;

export type DiskLevel = {
  readonly disk: 'data' | 'volumes';
  readonly freeMiB: number;
  readonly totalMiB: number;
  readonly isFilling: boolean;
  readonly hasRoom: boolean;
};

/** The disk of a host's data directory, and that of its volumes if it is another. */
export function diskLevels(
  view: View,
  { peer, disk }: Pick<PeerFacts, 'peer' | 'disk'>,
): readonly DiskLevel[] {
  if (disk === undefined) return [];
  const { volumesFreeMiB: free, volumesTotalMiB: total } = disk;
  const data = levelOf('data', disk.freeMiB, disk.totalMiB, largestArchiveMiB(view, peer));
  return free === undefined || total === undefined ? [data] : [data, levelOf('volumes', free, total, 0)];
}

/** The free space below which Kith warns. A disk that is half empty is never filling up. */
export function warningMiB(totalMiB: number, archiveMiB: number = 0): number {
  const reserve = reserveMiB(totalMiB);
  const margin = Math.max(MARGIN_MIB, reserve / 2, archiveMiB * GROWTH);
  const ofLarge = Math.min(totalMiB * LARGE_DISK.share, LARGE_DISK.mibMax);
  return Math.min(Math.max(reserve + margin, ofLarge), totalMiB / 2);
}

function levelOf(disk: DiskLevel['disk'], freeMiB: number, totalMiB: number, archiveMiB: number): DiskLevel {
  const limitMiB = warningMiB(totalMiB, archiveMiB);
  return {
    disk,
    freeMiB,
    totalMiB,
    isFilling: freeMiB < limitMiB,
    hasRoom: freeMiB >= limitMiB * ROOM_AGAIN,
  };
}

/** A backup without restic needs its whole size again each time. */
function largestArchiveMiB(view: View, peer: PeerId): number {
  let bytes = 0;
  for (const { id, target } of activeBackupSchedules(view)) {
    if (target.type !== 'peer' || target.peer !== peer) continue;
    const last = backupRunsOf(view, id).find(({ file }) => file !== null)?.file;
    if (last && last.restic === undefined) bytes = Math.max(bytes, last.bytes);
  }
  return bytes / 1024 ** 2;
}
