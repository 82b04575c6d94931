import type { DynoFact } from '../../facts.ts';
import type { PeerId, SlotKey } from '../../ids.ts';
import type { Claim, PlacementPeer, WantedSlot } from './types.ts';

/** One peer's load. */
export type Load = {
  reservedMiB: number;
  /** The part of `reservedMiB` that belongs to draining and stopping dynos. */
  exitingMiB: number;
  /** What unsized dynos use beyond their reservations. */
  unreservedMiB: number;
  /** The number of slots the peer claims. */
  slots: number;
  /** Slot counts by app and process type, used to spread dynos across peers. */
  readonly byKind: Map<string, number>;
};

/** All peers' facts, indexed for planning. Independent of the input order. */
export type ClusterSnapshot = {
  readonly me: PeerId;
  readonly members: number;
  /** Sorted by id. */
  readonly peers: readonly PlacementPeer[];
  /** The ids of `peers`. The list keeps its identity until a peer is added or removed. */
  readonly ids: readonly PeerId[];
  readonly byId: ReadonlyMap<PeerId, PlacementPeer>;
  readonly claims: ReadonlyMap<SlotKey, readonly Claim[]>;
  /** Draining and stopping dynos. */
  readonly exiting: ReadonlyMap<SlotKey, readonly Claim[]>;
  /** The wanted slots. */
  readonly slots: ReadonlyMap<SlotKey, WantedSlot>;
  /** The slots, wanted or not, that may need a decision. */
  readonly unsettled: ReadonlySet<SlotKey>;
  readonly loads: ReadonlyMap<PeerId, Load>;
  /** Replaces `loads` for the peers to which this plan has assigned slots. */
  readonly predicted: Map<PeerId, Load>;
  /** See `near-database.ts`. */
  readonly databaseHosts: (slot: WantedSlot) => readonly PeerId[];
};

/** A draining or stopping dyno no longer claims its slot. */
export function isClaim(fact: DynoFact): boolean {
  return fact.phase !== 'draining' && fact.phase !== 'stopping';
}

/** Whether the dyno matches what the slot currently requires. If not, it is replaced. */
export function runsAsWanted(fact: DynoFact, slot: WantedSlot): boolean {
  return fact.generation === slot.generation && fact.size === slot.size && fact.cycling !== true;
}

/** Whether the peer is giving up all its slots, because it is draining or has lost its dynos. */
export function isLeaving({ facts }: PlacementPeer): boolean {
  return facts.draining || facts.dynosLost === true;
}

/** Whether the peer wants the slot. If it is leaving or avoids the slot, it yields to a peer whose dyno is up. */
export function isWilling(peer: PlacementPeer, slot: SlotKey): boolean {
  return !isLeaving(peer) && !peer.facts.shy.includes(slot);
}

export function loadAt(snapshot: ClusterSnapshot, peer: PeerId): Load {
  return snapshot.predicted.get(peer) ?? snapshot.loads.get(peer) ?? emptyLoad();
}

/** Adds a slot to the peer's load, so that later assignments take it into account. */
export function assign(snapshot: ClusterSnapshot, peer: PeerId, slot: WantedSlot, usedMiB: number): void {
  const known = loadAt(snapshot, peer);
  const load = snapshot.predicted.get(peer) ?? { ...known, byKind: new Map(known.byKind) };
  snapshot.predicted.set(peer, load);
  load.reservedMiB += slot.memoryMiB;
  load.unreservedMiB += usedMiB - slot.memoryMiB;
  load.slots += 1;
  load.byKind.set(kindOf(slot), (load.byKind.get(kindOf(slot)) ?? 0) + 1);
}

export function kindOf(slot: Pick<WantedSlot, 'app' | 'type'>): string {
  return `${slot.app}/${slot.type}`;
}

export function emptyLoad(): Load {
  return { reservedMiB: 0, exitingMiB: 0, unreservedMiB: 0, slots: 0, byKind: new Map() };
}
