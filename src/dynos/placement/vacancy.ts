import { isTight } from './room.ts';
import { isLeaving, isWilling, loadAt, type ClusterSnapshot } from './cluster-snapshot.ts';
import { misfitOf, obstacleOf } from './eligible.ts';
import { heldUntil, type Brake } from './takeover.ts';
import type { Claim, PlacementPeer, WantedSlot } from './types.ts';
import { boundTo } from './wanted.ts';
import { needsVariant } from './slot-on.ts';
import { standsBy } from './renew-unproven.ts';

/** A slot is either held by a peer or open to candidates. */
export type Vacancy =
  | { readonly tag: 'held'; /** Mono ms; Infinity if it never expires. */ readonly until: number }
  | {
      readonly tag: 'open';
      readonly isCandidate: (peer: PlacementPeer) => boolean;
      /** A peer still runs the slot, and gives it up once it is up elsewhere. */
      readonly isServed: boolean;
    };

/** The smallest difference in slot counts that justifies a move. The giver keeps at least as many as the receiver. */
export const MOVE_DIFFERENCE = 2;

/**
 * Whether a slot can be claimed, and by which peers. A live peer keeps its slot unless it is leaving, cannot run the
 * current release, or avoids the slot. An avoided slot is open to peers that do not avoid it too: to all of them if its
 * dyno has crashed, and to those with fewer slots if it is up.
 */
export function vacancyOf(
  snapshot: ClusterSnapshot,
  slot: WantedSlot,
  brake: Brake | null,
  now: number,
  isAvoiding: (peer: PlacementPeer) => boolean,
): Vacancy {
  const claims = snapshot.claims.get(slot.slot) ?? [];
  const until = Math.max(-Infinity, ...claims.map((claim) => keptUntil(snapshot, slot, claim, brake)));
  if (until > now) return { tag: 'held', until };
  const givers = claims.filter(({ peer }) => snapshot.byId.get(peer)?.verdict === 'alive');
  const isCandidate = (peer: PlacementPeer): boolean =>
    obstacleOf(snapshot, peer, slot) === null &&
    givers.every((giver) => mayTakeFrom(snapshot, slot, giver, peer, isAvoiding(peer)));
  return { tag: 'open', isCandidate, isServed: givers.some(({ fact }) => fact.phase === 'up') };
}

/** Until when a claim blocks other peers, in mono ms; Infinity while its peer is alive and wants the slot. */
function keptUntil(
  snapshot: ClusterSnapshot,
  slot: WantedSlot,
  { peer, fact }: Claim,
  brake: Brake | null,
): number {
  const holder = snapshot.byId.get(peer);
  if (holder === undefined) return -Infinity;
  if (holder.verdict === 'alive' && misfitOf(holder, slot) !== null) return -Infinity;
  if (holder.verdict !== 'alive' || isWilling(holder, fact.slot)) return heldUntil(holder, fact.type, brake);
  if (!isLeaving(holder) && standsBy(slot, fact)) return Infinity;
  // A drain does not open a slot that no other peer can run.
  if (boundTo(slot) === peer && (fact.phase === 'fetching' || fact.phase === 'starting')) return Infinity;
  if (isLeaving(holder) || fact.phase === 'crashed' || fact.phase === 'up') return -Infinity;
  // The holder avoids the slot, but is in the middle of another attempt.
  return Infinity;
}

function mayTakeFrom(
  snapshot: ClusterSnapshot,
  slot: WantedSlot,
  { peer, fact }: Claim,
  taker: PlacementPeer,
  isAvoiding: boolean,
): boolean {
  const giver = snapshot.byId.get(peer);
  if (giver === undefined || giver === taker) return false;
  if (isLeaving(giver) || misfitOf(giver, slot) !== null) return true;
  if (isAvoiding) return false;
  if (fact.phase === 'crashed') return true;
  if (isTight(snapshot, taker, slot) || needsVariant(taker, slot)) return false;
  return loadAt(snapshot, peer).slots - loadAt(snapshot, taker.facts.peer).slots >= MOVE_DIFFERENCE;
}
