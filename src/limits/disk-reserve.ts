/* The part of a disk that no copy, handover or backup may take. It is left to the host's own apps and deploys. */
import type { DiskFact } from '../facts.ts';
import { volumeRoomMiB } from './disk-need.ts';

const MIB = 1024 ** 2;
const RESERVE_MIB = { min: 1024, max: 5 * 1024 };

/** A tenth of the disk, within `RESERVE_MIB`. It is at most a third, so that a tiny disk can still hold a copy. */
export function reserveMiB(totalMiB: number): number {
  return Math.ceil(Math.min(RESERVE_MIB.max, Math.max(RESERVE_MIB.min, totalMiB / 10), totalMiB / 3));
}

/** The free space above the reserve on the disk of a host's volumes. Negative once the reserve is in use. */
export function copyRoomMiB(disk: DiskFact): number {
  return volumeRoomMiB(disk) - reserveMiB(disk.volumesTotalMiB ?? disk.totalMiB);
}

/** The same for the disk of its data directory, which stores backups. */
export function backupRoomMiB({ freeMiB, totalMiB }: DiskFact): number {
  return freeMiB - reserveMiB(totalMiB);
}

/** Whether a host keeps its reserve after `bytes` more of a volume or a copy. An unreported disk is assumed to. */
export function keepsReserve(disk: DiskFact | undefined, bytes: number = 0): boolean {
  return disk === undefined || copyRoomMiB(disk) >= bytes / MIB;
}
