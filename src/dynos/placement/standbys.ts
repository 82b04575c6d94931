/*
 * If free memory alone decided takeovers, the roomiest hosts would have to prefetch every slug of the cluster. So in a
 * large cluster each slot has standbys, chosen by consistent hashing. Only they prefetch its slug, and they rank first
 * once they have it. A new slot has no such peer, and goes to the roomiest host.
 */

import type { PeerId } from '../../ids.ts';
import { unitOf } from '../../prng.ts';
import { remembered } from '../../lib/collections/remembered.ts';
import { type ClusterSnapshot, kindOf, loadAt } from './cluster-snapshot.ts';
import { obstacleOf } from './eligible.ts';
import type { PlacementPeer, WantedSlot } from './types.ts';
import { boundTo } from './wanted.ts';

const PEERS_WITHOUT_STANDBYS = 16;
const STANDBYS = 2;
/** Standbys are sought among this many peers that follow the slot on the ring. */
const NEIGHBOURS = 8;

type Point = { readonly peer: PeerId; readonly at: number };

const ringOf = remembered((ids: readonly PeerId[]): readonly Point[] =>
  ids.map((peer) => ({ peer, at: unitOf(peer) })).sort((a, b) => a.at - b.at),
);
const pointsOf = remembered((slots: readonly WantedSlot[]) =>
  Float64Array.from(slots, ({ slot }) => unitOf(slot)),
);
const boundIn = remembered((slots: readonly WantedSlot[]) => Map.groupBy(slots, boundTo));

export function hasStandbys({ ids }: ClusterSnapshot): boolean {
  return ids.length > PEERS_WITHOUT_STANDBYS;
}

/** The nearest peers that could take the slot and run no dyno of its process type. */
export function standbysOf(snapshot: ClusterSnapshot, slot: WantedSlot): readonly PlacementPeer[] {
  const kind = kindOf(slot);
  const standbys: PlacementPeer[] = [];
  for (const id of neighboursOf(ringOf(snapshot.ids), slot)) {
    const peer = snapshot.byId.get(id);
    if (peer === undefined || loadAt(snapshot, id).byKind.has(kind)) continue;
    if (obstacleOf(snapshot, peer, slot) === null) standbys.push(peer);
    if (standbys.length === STANDBYS) break;
  }
  return standbys;
}

/** The standbys that have the slot's slug. */
export function readyStandbys(snapshot: ClusterSnapshot, slot: WantedSlot): readonly PlacementPeer[] {
  if (!hasStandbys(snapshot)) return [];
  return standbysOf(snapshot, slot).filter(({ facts }) => facts.blobs.includes(slot.slug));
}

/** The slots for which this peer may be a standby. Depends only on `snapshot.ids`. */
export function slotsNearby(
  { ids, me }: ClusterSnapshot,
  slots: readonly WantedSlot[],
): readonly WantedSlot[] {
  const ring = ringOf(ids);
  const own = ring.findIndex(({ peer }) => peer === me);
  const [from, to] = [ring.at(own - NEIGHBOURS)?.at ?? 0, ring[own]?.at ?? 0];
  const points = pointsOf(slots);
  const nearby = slots.filter((_, i) => {
    const at = points[i] as number;
    return from < to ? from < at && at <= to : from < at || at <= to;
  });
  return nearby.concat(boundIn(slots).get(me) ?? []);
}

function neighboursOf(ring: readonly Point[], slot: WantedSlot): readonly PeerId[] {
  const only = boundTo(slot);
  if (only !== undefined) return [only];
  const first = firstFrom(ring, unitOf(slot.slot));
  const points = ring.slice(first, first + NEIGHBOURS);
  return points.concat(ring.slice(0, NEIGHBOURS - points.length)).map(({ peer }) => peer);
}

function firstFrom(ring: readonly Point[], at: number): number {
  let [low, high] = [0, ring.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((ring[middle] as Point).at < at) low = middle + 1;
    else high = middle;
  }
  return low;
}
