/*
 * Whether a peer has the memory for a slot.
 *
 * - Reservations must always fit, and compete only with other reservations. So a database can restart on a host that
 *   unsized dynos have filled.
 * - An unsized slot must also fit beside what the peer's dynos use, unless a volume or pin leaves it no other host.
 * - Use ranks the peers for every slot, and no slot moves to a tight peer merely for balance.
 *
 * Peers read only published figures, so they agree. Use never opens a slot, so no swing in it can move a dyno back and forth.
 */

import { FIRST_GUESS_MIB, HOST_MIB } from '../../lib/limits/memory-use.ts';
import { ownLimitsOf } from '../../lib/limits/own-limits.ts';
import { loadAt, type ClusterSnapshot } from './cluster-snapshot.ts';
import type { PlacementPeer, WantedSlot } from './types.ts';
import { boundTo } from './wanted.ts';

/** Memory not reserved for any dyno. */
export function spareMiB(snapshot: ClusterSnapshot, { facts }: PlacementPeer): number {
  return facts.capacity.memoryMiB - loadAt(snapshot, facts.peer).reservedMiB;
}

/** What a new dyno is likely to take. For an unsized slot, that is what its last dyno used, even on a lost host. */
export function expectedMiB(snapshot: ClusterSnapshot, slot: WantedSlot): number {
  if (slot.isUnsized !== true) return slot.memoryMiB;
  const known = (snapshot.claims.get(slot.slot) ?? []).flatMap(({ fact }) => fact.usedMiB ?? []);
  const limitMiB = ownLimitsOf(slot.container, slot.size)?.memoryMiB ?? Infinity;
  return Math.max(
    slot.memoryMiB,
    Math.min(limitMiB, known.length === 0 ? FIRST_GUESS_MIB : Math.max(...known)),
  );
}

/** A peer can take a slot if its `roomMiB` is at least this. */
export function neededMiB(snapshot: ClusterSnapshot, slot: WantedSlot): number {
  return boundTo(slot) === undefined ? expectedMiB(snapshot, slot) : slot.memoryMiB;
}

export function roomMiB(snapshot: ClusterSnapshot, peer: PlacementPeer, slot: WantedSlot): number {
  return neededMiB(snapshot, slot) > slot.memoryMiB
    ? unusedMiB(snapshot, peer) - HOST_MIB
    : Math.max(0, spareMiB(snapshot, peer));
}

/** Whether the slot would take memory that other dynos of the peer are using. */
export function isTight(snapshot: ClusterSnapshot, peer: PlacementPeer, slot: WantedSlot): boolean {
  const isShared = loadAt(snapshot, peer.facts.peer).unreservedMiB > 0;
  return isShared && unusedMiB(snapshot, peer) - HOST_MIB < expectedMiB(snapshot, slot);
}

function unusedMiB(snapshot: ClusterSnapshot, peer: PlacementPeer): number {
  return spareMiB(snapshot, peer) - loadAt(snapshot, peer.facts.peer).unreservedMiB;
}
