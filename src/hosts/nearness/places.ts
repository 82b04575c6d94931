/*
 * A place is a group of peers with no uplink between them, such as a home or a shop.
 *
 * A peer that has found a far link publishes the fact `near`, which names a few of the peers near it. Peers that these
 * lists connect share a place. In a cluster without far links, no peer publishes the fact.
 *
 * A peer that has no list and is on none has no known place. It counts as near every peer, so missing measurements never
 * divide a cluster. Peers may disagree about places for a moment. Use them for preferences, never for safety.
 */

import type { PeerFacts, Verdict } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';

/** Each peer's place, named by the lowest peer id there. Empty unless at least two places are known. */
export type Places = ReadonlyMap<PeerId, PeerId>;

/** A `PeerStatus` fits. */
type Member = {
  readonly peer: PeerId;
  readonly verdict: Verdict;
  readonly facts: Pick<PeerFacts, 'near'> | null;
};

type Group = { readonly peers: PeerId[]; isLive: boolean };

export const ONE_PLACE: Places = new Map();

/** @param members all members, also those that are down. Their order does not matter */
export function placesOf(members: readonly Member[]): Places {
  const listing = members.filter(({ facts }) => facts?.near !== undefined);
  if (listing.length < 2) return ONE_PLACE;
  const isLive = new Map(
    members.map(({ peer, verdict }) => [peer, verdict !== 'down' && verdict !== 'gone']),
  );
  const pairs = listing
    .sort((a, b) => (a.peer < b.peer ? -1 : 1))
    .flatMap(({ peer, facts }) => [peer, ...(facts?.near ?? [])].map((other) => [peer, other] as const))
    .filter(([, other]) => isLive.has(other));
  const groups = new Map<PeerId, Group>();
  const groupOf = (peer: PeerId): Group =>
    groups.get(peer) ?? { peers: [peer], isLive: isLive.get(peer) === true };
  for (const peer of pairs.flat()) groups.set(peer, groupOf(peer));
  for (const [a, b] of pairs) if (isLive.get(a) && isLive.get(b)) merge(groups, groupOf(a), groupOf(b));
  // The list of a peer that is down may name a host that has since been carried to another place.
  for (const [a, b] of pairs)
    if (!groupOf(a).isLive || !groupOf(b).isLive) merge(groups, groupOf(a), groupOf(b));
  const found = [...new Set(groups.values())].map(({ peers }) => peers.sort());
  if (found.length < 2) return ONE_PLACE;
  return new Map(found.flatMap((peers) => peers.map((peer) => [peer, peers[0] ?? peer] as const)));
}

/** False only if the two peers are known to be in different places. */
export function areNear(places: Places, a: PeerId, b: PeerId): boolean {
  return !places.has(a) || !places.has(b) || places.get(a) === places.get(b);
}

/** The peers of each known place, in order of their ids. Empty for a cluster in one place. */
export function peersByPlace(places: Places): readonly (readonly PeerId[])[] {
  return [...Map.groupBy([...places.keys()].sort(), (peer) => places.get(peer)).values()];
}

function merge(groups: Map<PeerId, Group>, a: Group, b: Group): void {
  if (a === b) return;
  const [small, large] = a.peers.length < b.peers.length ? [a, b] : [b, a];
  large.peers.push(...small.peers);
  large.isLive ||= small.isLive;
  for (const peer of small.peers) groups.set(peer, large);
}
