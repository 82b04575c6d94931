import type { VolumeId } from '../../ids.ts';
import { bidderOf, leasableVolumes, volumeSlot, type Mount } from '../../leases/volume-lease.ts';
import { isTaken } from '../../leases/voter.ts';
import { failsOver } from '../../ledger/volumes/holders.ts';
import { uptimeOf, type Now } from '../../step.ts';
import type { PeerState } from '../state.ts';

/** Whether no local dyno may run on the volume without its lease. While the volume fails over, no such dyno starts. */
export function areWritersLeased({ dynos, oneOffMounts, runtimeDown }: PeerState, volume: VolumeId): boolean {
  const isSafe = (mounts: readonly Mount[]): boolean =>
    mounts.every((mount) => mount.volume !== volume || mount.isLeased === true);
  // A runtime that is away may have dynos that missed their signal.
  return (
    runtimeDown === null &&
    dynos.values().every(({ slot }) => isSafe(slot.volumes)) &&
    oneOffMounts.values().every(isSafe)
  );
}

/** Whether a mount dates from before its volume needed a lease. */
export function evadesLease({ fold }: PeerState, { volume, isLeased }: Mount): boolean {
  const owned = leasableVolumes(fold.view.apps).get(volumeSlot(volume));
  return isLeased !== true && owned !== undefined && failsOver(owned.volume);
}

/** Whether a mount without a lease would meet dynos on the previous copy, because failover ended just after a takeover. */
export function overtakesLease({ voter }: PeerState, mount: Mount, now: Now): boolean {
  return mount.isLeased !== true && isTaken(voter, { ...bidderOf(mount), token: 0 }, uptimeOf(now));
}

export function awaitsLease({ leases }: PeerState, mount: Mount): boolean {
  return mount.isLeased === true && (leases.get(bidderOf(mount).dyno)?.until ?? null) === null;
}

export function holdsLease({ leases }: PeerState, mount: Mount, now: Now): boolean {
  return (leases.get(bidderOf(mount).dyno)?.until ?? -Infinity) > uptimeOf(now);
}

/** How much longer this peer votes for no new lease. A planned move should wait that long before it stops dynos. */
export function abstainsForMs({ voter }: PeerState, now: Now): number {
  return Math.max(0, voter.abstainsUntil - uptimeOf(now));
}
