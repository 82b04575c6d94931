import { verdictOf } from '../../hosts/membership/membership.ts';
import type { Pledge } from '../../data/live-copies/pledge.ts';
import { leasableVolumes, type Mount } from '../../dynos/leases/volume-lease.ts';
import { failsOver } from '../../ledger/volumes/holders.ts';
import type { Roles } from '../../ledger/volumes/roles-types.ts';
import { firstRoles, isNewer, isPledged } from '../../ledger/volumes/roles.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import type { LeaseWait } from '../../lib/limits/lease-waits.ts';
import type { PeerState } from '../state.ts';
import { volumesById } from '../../data/live-copies/held-mirrors.ts';

/** Undefined if the volume has never had a mirror. */
export function mirroredAt({ fold }: PeerState, { volume }: Pick<Mount, 'volume'>): OwnedVolume | undefined {
  return leasableVolumes(fold.view.apps).get(volume);
}

/** Undefined until this peer has read its votes, and while they are behind the ledger. */
export function pledgeOf({ pledges }: PeerState, { id, mirror }: Volume): Pledge | undefined {
  const pledge = pledges.get(id);
  if (pledge === undefined || pledge.base !== mirror?.base) return undefined;
  return mirror.roles !== undefined && isNewer(mirror.roles, pledge.roles) ? undefined : pledge;
}

export function latestRoles(state: PeerState, volume: Volume): Roles {
  return pledgeOf(state, volume)?.roles ?? volume.mirror?.roles ?? firstRoles(volume.place);
}

/** Until which uptime this peer may write to its copy. Infinity if it needs no lease, and -Infinity if it lacks one. */
export function leaseEndOf(state: PeerState, mount: Mount): number {
  const volume = mirroredAt(state, mount)?.volume;
  // A destroyed app may be restored while its last dynos still run, so their guards keep the ends that they have.
  if (volume === undefined)
    return volumesById(state.fold.view.apps).get(mount.volume) === null ? -Infinity : Infinity;
  if (volume.place.copy !== mount.copy || isYielded(state, mount)) return -Infinity;
  const [pledge, roles] = [pledgeOf(state, volume), latestRoles(state, volume)];
  if (isPledged(roles)) return pledge?.until ?? -Infinity;
  // An agent before format 24 may take over under roles without a wait.
  if (roles.isInSync && failsOver(volume)) return -Infinity;
  // The stored votes may be ahead of the ledger.
  return pledge === undefined && roles.follower !== null && failsOver(volume) ? -Infinity : Infinity;
}

/** Whether the mirror has won the volume, or may have. */
export function isYielded(state: PeerState, mount: Mount): boolean {
  const volume = mirroredAt(state, mount)?.volume;
  if (volume === undefined) return false;
  return (
    latestRoles(state, volume).primary.copy !== mount.copy || pledgeOf(state, volume)?.hasYielded === true
  );
}

/** A takeover under roles without a wait did not wait for the former writer, whose guards may outlast this agent's start. */
export function awaitsFormerWriter(state: PeerState, mount: Mount, uptime: number): boolean {
  const volume = mirroredAt(state, mount)?.volume;
  if (volume?.handover?.cause !== 'failover' || volume.handover.isFenced === true) return false;
  return (
    failsOver(volume) && latestRoles(state, volume).waitMs === undefined && uptime < state.voter.abstainsUntil
  );
}

/** Why a mount without a lease has none. Null if one should come in a moment. */
export function whyNoLease(state: PeerState, mount: Mount): LeaseWait | null {
  const { app, volume } = mirroredAt(state, mount) ?? {};
  if (app === undefined || volume === undefined) return null;
  const { follower, witness } = latestRoles(state, volume);
  if (follower === null || witness === null) return null;
  const voters = [follower.peer, witness];
  if (voters.some((peer) => verdictOf(state.membership, peer) === 'alive')) return null;
  const names = voters.map((peer) => `"${state.fold.view.members.get(peer)?.name}"`).join(' or ');
  return {
    text: `Volume "${volume.name}" waits until ${names} confirms that its live copy has not taken over. If both hosts are off, run \`kith volumes:replicate ${volume.name} --failover manual -a ${app.name}\``,
    isNormal: false,
  };
}
