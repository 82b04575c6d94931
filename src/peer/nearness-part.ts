/*
 * Finds out which peers are near this one, for the fact `near` (`src/hosts/nearness/places.ts`).
 *
 * A link within this host's own network is near, however slow it is. Other direct links are judged by their round trips.
 * A relayed link says nothing, because a firewall can cause one within a room.
 */

import type { PeerId } from '../ids.ts';
import type { LinkEnd } from '../interfaces/mesh.ts';
import { verdictOf } from '../hosts/membership/membership.ts';
import { bestFirst } from '../hosts/nearness/best-first.ts';
import { judgeLink, type Distance } from '../hosts/nearness/judge-link.ts';
import type { JudgedLink } from '../hosts/nearness/nearness-state.ts';
import { isLoopback } from '../place.ts';
import { detect } from './membership-part.ts';
import type { PeerState } from './state.ts';
import { isMadeFrom, withEntry, withoutEntry, type Work } from './work.ts';

/** The peers of a place all list its lowest ids, so a few entries connect any number of them. */
const LISTED_MAX = 4;
const MEASURE_MS = 250;
const REVIEW_MS = 2_000;
const PROBES_AT_ONCE = 4;
const PROBES_PER_LINK_MAX = 200;

/** `end` is null if it is relayed. */
export function noteLink({ state, now }: Work, peer: PeerId, end: LinkEnd | null): void {
  const { links, lookAt } = state.nearness;
  const link = end && {
    end,
    distance: links.get(peer)?.distance ?? 'unknown',
    isSettled: false,
    probes: 0,
  };
  state.nearness = {
    ...state.nearness,
    links: link === null ? withoutEntry(links, peer) : withEntry(links, peer, link),
    lookAt: Math.min(lookAt, now.mono + MEASURE_MS),
  };
}

export function tendNearness(work: Work): void {
  const { state, now } = work;
  if (now.mono < state.nearness.lookAt) return;
  const links = new Map<PeerId, JudgedLink>();
  for (const [peer, link] of state.nearness.links)
    if (state.fold.view.members.get(peer)?.state !== 'removed') links.set(peer, reviewed(state, peer, link));
  for (const [peer, link] of links) {
    const isNews = state.membership.members.get(peer)?.isOnLan === false;
    if (isNews && sharesNetwork(state, peer, link.end)) detect(work, { tag: 'onLan', peer });
  }
  const open = [...links]
    .filter(([, { isSettled, probes }]) => !isSettled && probes < PROBES_PER_LINK_MAX)
    .filter(([peer]) => verdictOf(state.membership, peer) === 'alive')
    .sort(([a], [b]) => leastMs(state, a) - leastMs(state, b) || 0);
  for (const [peer, link] of open.slice(0, PROBES_AT_ONCE)) {
    links.set(peer, { ...link, probes: link.probes + 1 });
    detect(work, { tag: 'probe', peer });
  }
  const fact = factOf(state, links);
  if (fact !== state.nearness.fact)
    work.effects.push({ tag: 'persist', ops: [], records: { near: fact ?? null } });
  const isMeasuring = open.length > 0;
  const restMs = fact === undefined && links.values().every(isProvenNear) ? Infinity : REVIEW_MS;
  state.nearness = {
    links,
    fact,
    isMeasuring,
    lookAt: now.mono + (isMeasuring ? MEASURE_MS : restMs),
  };
}

export function nearnessWake({ nearness }: PeerState): number {
  return nearness.isMeasuring ? nearness.lookAt : Infinity;
}

function reviewed(state: PeerState, peer: PeerId, link: JudgedLink): JudgedLink {
  if (isProvenNear(link)) return link;
  // Samples can come in a burst. Counting at most one per probe spreads them over seconds.
  const samples = Math.min(link.probes, state.membership.members.get(peer)?.rttSamples ?? 0);
  const distance = sharesNetwork(state, peer, link.end)
    ? 'near'
    : judgeLink(link.distance, leastMs(state, peer), samples);
  return distance === 'unknown' ? link : { ...link, distance, isSettled: true };
}

function isProvenNear({ distance, isSettled }: JudgedLink): boolean {
  return isSettled && distance === 'near';
}

function leastMs({ membership }: PeerState, peer: PeerId): number {
  return membership.members.get(peer)?.leastRttMs ?? Infinity;
}

/** A gateway in this network may pass on connections from far away, so the address must be the peer's own. */
function sharesNetwork(
  { facts }: PeerState,
  peer: PeerId,
  { host, port, isOnLan = false }: LinkEnd,
): boolean {
  return isOnLan && (port !== null || isLoopback(host) || facts.get(peer)?.hosts?.includes(host) === true);
}

/** For members that are not measured yet, the last fact stands. So a host knows its place as soon as it has rebooted. */
function factOf(state: PeerState, links: ReadonlyMap<PeerId, JudgedLink>): readonly PeerId[] | undefined {
  const { membership, relayed } = state;
  const last = state.nearness.fact;
  const distanceOf = (peer: PeerId): Distance => {
    const found = links.get(peer)?.distance ?? 'unknown';
    if (found !== 'unknown' || last === undefined || peer in relayed) return found;
    return last.includes(peer) ? 'near' : 'far';
  };
  const others = [...membership.members.keys()].map((peer) => ({ peer, distance: distanceOf(peer) }));
  if (others.every(({ distance }) => distance !== 'far')) return undefined;
  const near = others.filter(({ distance }) => distance === 'near');
  const listed = bestFirst(near, [({ peer }) => !['down', 'gone'].includes(verdictOf(membership, peer))])
    .slice(0, LISTED_MAX)
    .sort();
  return last !== undefined && isMadeFrom(last, listed) ? last : listed;
}
