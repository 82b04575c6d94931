import type { SlotKey } from '../../ids.ts';
import { isTight } from './room.ts';
import type { ClusterSnapshot } from './cluster-snapshot.ts';
import { isLeaving, isWilling, kindOf, loadAt, runsAsWanted } from './cluster-snapshot.ts';
import { obstacleOf } from './eligible.ts';
import { staysNearDatabase } from './near-database.ts';
import type { PlacementPeer, WantedSlot } from './types.ts';
import { MOVE_DIFFERENCE } from './vacancy.ts';
import { compareSlots } from './wanted.ts';
import { needsVariant } from './slot-on.ts';

export const OVERLOAD_MS = 60_000;
export const OFFER_EVERY_MS = 30_000;
/** How long an offer lasts. This gives the receiving peer time to fetch the slug and boot the dyno. */
export const OFFER_MS = 150_000;
const OVERLOAD_FACTOR = 1.25;

/**
 * A peer that has been overloaded for a minute offers one slot at a time, by listing it as avoided in its facts. A peer
 * with at least two fewer slots claims it, and the old dyno stops once the new one is up. Slots cannot bounce back:
 * only the giving peer starts a move, and a move never leaves the receiver with more slots than the giver.
 */
export type Balance = {
  readonly overloadedSince: number | null;
  readonly offer: { readonly slot: SlotKey; readonly at: number } | null;
  readonly offeredAt: number;
};

export const BALANCED: Balance = { overloadedSince: null, offer: null, offeredAt: -Infinity };

export function nextBalance(balance: Balance, snapshot: ClusterSnapshot, now: number): Balance {
  const overloadedSince = isOverloaded(snapshot) ? (balance.overloadedSince ?? now) : null;
  const offer = keptOffer(balance.offer, snapshot, overloadedSince !== null, now);
  const mayOffer = offer === null && now >= nextOfferAt({ ...balance, overloadedSince });
  const slot = mayOffer ? slotToOffer(snapshot) : undefined;
  // An attempt that finds no receiver also resets the timer, so that the search does not run in every plan.
  if (slot === undefined) {
    return { overloadedSince, offer, offeredAt: mayOffer ? now : balance.offeredAt };
  }
  return { overloadedSince, offer: { slot: slot.slot, at: now }, offeredAt: now };
}

/** When the current offer expires or the next one is due, in mono ms. */
export function nextBalanceWake(balance: Balance): number {
  return balance.offer === null ? nextOfferAt(balance) : balance.offer.at + OFFER_MS;
}

function nextOfferAt({ overloadedSince, offeredAt }: Balance): number {
  if (overloadedSince === null) return Infinity;
  return Math.max(overloadedSince + OVERLOAD_MS, offeredAt + OFFER_EVERY_MS);
}

function isOverloaded(snapshot: ClusterSnapshot): boolean {
  const me = snapshot.byId.get(snapshot.me);
  if (me === undefined || isLeaving(me)) return false;
  let [peers, total, fewest] = [0, 0, Infinity];
  for (const peer of snapshot.peers) {
    if (peer.verdict !== 'alive' || isLeaving(peer)) continue;
    const slots = snapshot.loads.get(peer.facts.peer)?.slots ?? 0;
    peers += 1;
    total += slots;
    fewest = Math.min(fewest, slots);
  }
  const own = loadAt(snapshot, snapshot.me).slots;
  return own > OVERLOAD_FACTOR * (total / Math.max(1, peers)) && own - fewest >= MOVE_DIFFERENCE;
}

/** Keeps an offer until the slot moves, the offer expires, or the overload ends before another peer claims it. */
function keptOffer(
  offer: Balance['offer'],
  snapshot: ClusterSnapshot,
  isOverloaded: boolean,
  now: number,
): Balance['offer'] {
  if (offer === null || now >= offer.at + OFFER_MS) return null;
  const claims = snapshot.claims.get(offer.slot) ?? [];
  if (!claims.some(({ peer }) => peer === snapshot.me)) return null;
  const isTaken = claims.some(({ peer }) => peer !== snapshot.me);
  return isOverloaded || isTaken ? offer : null;
}

/** Among healthy slots that another peer could take, picks the one whose app and type is most concentrated here. */
function slotToOffer(snapshot: ClusterSnapshot): WantedSlot | undefined {
  let best: { readonly slot: WantedSlot; readonly gain: number } | undefined;
  for (const slot of [...snapshot.slots.values()].sort(compareSlots)) {
    const claims = snapshot.claims.get(slot.slot) ?? [];
    const runsHere = claims.every(({ peer, fact }) => {
      return peer === snapshot.me && fact.phase === 'up' && runsAsWanted(fact, slot);
    });
    if (claims.length === 0 || !runsHere || slot.singleton === true || slot.network !== undefined) continue;
    if (staysNearDatabase(snapshot, slot)) continue;
    const gains = takersOf(snapshot, slot).map(
      (peer) => alike(snapshot, snapshot.me, slot) - alike(snapshot, peer.facts.peer, slot),
    );
    const gain = Math.max(-Infinity, ...gains);
    if (gains.length > 0 && (best === undefined || gain > best.gain)) best = { slot, gain };
  }
  return best?.slot;
}

function takersOf(snapshot: ClusterSnapshot, slot: WantedSlot): readonly PlacementPeer[] {
  const own = loadAt(snapshot, snapshot.me).slots;
  return snapshot.peers.filter(
    (peer) =>
      obstacleOf(snapshot, peer, slot) === null &&
      !needsVariant(peer, slot) &&
      !isTight(snapshot, peer, slot) &&
      isWilling(peer, slot.slot) &&
      own - loadAt(snapshot, peer.facts.peer).slots >= MOVE_DIFFERENCE,
  );
}

function alike(snapshot: ClusterSnapshot, peer: PlacementPeer['facts']['peer'], slot: WantedSlot): number {
  return loadAt(snapshot, peer).byKind.get(kindOf(slot)) ?? 0;
}
