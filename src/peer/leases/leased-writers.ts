import { leaseKeyOf, type Mount } from '../../dynos/leases/volume-lease.ts';
import { failsOver } from '../../ledger/volumes/holders.ts';
import { hasGuard } from '../../lib/limits/needs-lease.ts';
import { uptimeOf, type Now } from '../../step.ts';
import type { PeerState } from '../state.ts';
import { leaseEndOf, mirroredAt } from './volume-terms.ts';

/** Whether a lease would bind all local dynos on the copy. While the volume fails over, no other dyno starts. */
export function areWritersLeased(state: PeerState, mount: Mount, uptime: number): boolean {
  const { dynos, oneOffMounts, runtimeDown, guards } = state;
  const isSafe = (mounts: readonly Mount[]): boolean =>
    mounts.some(hasGuard) || mounts.every(({ volume }) => volume !== mount.volume);
  const own = [...guards.values()].filter(({ leases }) => leases.includes(leaseKeyOf(mount)));
  // A runtime that is away may have dynos that missed their signal.
  return (
    runtimeDown === null &&
    dynos.values().every(({ slot }) => isSafe(slot.volumes)) &&
    oneOffMounts.values().every(isSafe) &&
    own.every(({ until }) => until > uptime)
  );
}

/** Whether a dyno would start without a guard on a volume that fails over. */
export function evadesLease(state: PeerState, mounts: readonly Mount[]): boolean {
  const volumes = mounts.flatMap((mount) => mirroredAt(state, mount)?.volume ?? []);
  return !mounts.some(hasGuard) && volumes.some(failsOver);
}

export function awaitsLease(state: PeerState, mount: Mount, now: Now): boolean {
  return hasGuard(mount) && !holdsLease(state, mount, now);
}

export function holdsLease(state: PeerState, mount: Mount, now: Now): boolean {
  return leaseEndOf(state, mount) > uptimeOf(now);
}
