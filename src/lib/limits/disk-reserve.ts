/* The part of a disk that no copy, handover or backup may take. It is left to the host's own apps and deploys. */
import type { DiskFact, PeerFacts } from '../../facts.ts';
import { volumeRoomMiB } from './disk-need.ts';
import type { View } from '../../ledger/view.ts';
import type { PeerId } from '../../ids.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { awaitsMigration } from '../../ledger/settings/fold-settings.ts';

const MIB = 1024 ** 2;
const RESERVE_MIB = { min: 1024, max: 5 * 1024 };
/** A new copy or backup needs this many times its data: to grow, and for the changes that older backups keep. */
export const GROWTH = 1.5;
/** A share of the most room on any host, or an amount that always suffices. This keeps photos off an SD card. */
const ROOM_TO_GROW = { share: 1 / 4, mib: 100 * 1024 };

/**
 * A tenth of the disk, within `RESERVE_MIB`. It is at most a third, so that a tiny disk can still hold a copy.
 * `services/postgresql/replication/jobs` has the same formula.
 */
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

/** Whether the volume's mirror or follower may take this host's reserve. A user allows that by naming the host. */
export function mayCopyUseReserve(
  view: Pick<View, 'unmigrated'>,
  { mirror, replication }: Volume,
  peer: PeerId,
): boolean {
  // The policy also names a host, until the copy has begun there.
  const wishes = [replication, mirror?.inherits === 'all' ? undefined : mirror];
  return (
    awaitsMigration(view, 'keep-reserve') || wishes.some((wish) => wish?.isOn === true && wish.peer === peer)
  );
}

/** Whether new data should start on this disk, given those of all hosts that could take it. True if none has room. */
export function hasRoomToGrow(disk: DiskFact | undefined, all: readonly (DiskFact | undefined)[]): boolean {
  const mostMiB = Math.max(...all.map((each) => (each === undefined ? 0 : copyRoomMiB(each))));
  if (disk === undefined || mostMiB <= 0) return true;
  return copyRoomMiB(disk) >= Math.min(ROOM_TO_GROW.mib, mostMiB * ROOM_TO_GROW.share);
}

/** For a user who has sent data to this host. */
export function reserveWarnings(host: PeerFacts | null): readonly string[] {
  if (host === null || keepsReserve(host.disk)) return [];
  return [
    `The disk of "${host.name}" has only its reserve left, so copies and scheduled backups to it may stop. Free some space there`,
  ];
}

/** The way out for data whose backups fit on no host. */
export const USB_HINT =
  'Mount a USB disk or a share, and run `kith backups:schedule cluster --to /mnt/usb/kith`';
