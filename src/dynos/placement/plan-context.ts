import type { ClusterSnapshot } from './cluster-snapshot.ts';
import { isResting, type Resting } from './resting.ts';
import type { Brake } from './takeover.ts';
import type { PlacementPeer, WantedSlot } from './types.ts';

/** The inputs shared by all parts of one plan. */
export type Context = {
  readonly snapshot: ClusterSnapshot;
  /** The wanted slots that are unsettled, in assignment order. */
  readonly wanted: readonly WantedSlot[];
  readonly brake: Brake | null;
  readonly resting: Resting;
  readonly now: number;
};

/** Whether the slot recently failed on the peer, or the peer is offering it to others. Such peers rank last. */
export function avoidsSlot(
  { snapshot, resting, now }: Context,
  peer: PlacementPeer,
  slot: WantedSlot,
): boolean {
  if (peer.facts.peer === snapshot.me && isResting(resting, slot, now)) return true;
  return peer.facts.shy.includes(slot.slot);
}
