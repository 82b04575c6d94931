import type { PeerFacts } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import { isLoopback, parsePlace, type Place, placeOfMultiaddr } from '../../place.ts';
import type { ProbeTarget } from '../messages.ts';
import type { PeerState } from '../state.ts';

/** The addresses of another peer's router, most likely first; never empty. */
export function routerPlaces(state: PeerState, facts: PeerFacts): readonly [Place, ...Place[]] {
  const main = parsePlace(facts.addrs.proxy)?.host ?? '';
  const end = state.linkEnds.get(facts.peer);
  const told = facts.hosts.filter((host) => isUsable(state, facts.peer, host));
  const isProven = end !== undefined && (end.port !== null || told.includes(end.host));
  // An inbound link may come from an address that accepts no connections, such as a NAT or an IPv6 privacy address.
  const hosts = end === undefined ? told : isProven ? [end.host, ...told] : [...told, end.host];
  const [first = main, ...others] = new Set(hosts);
  return [routerAt(facts, first), ...others.map((host) => routerAt(facts, host))];
}

function routerAt({ addrs, forwarded }: PeerFacts, host: string): Place {
  return { host, port: forwarded?.[host] ?? parsePlace(addrs.proxy)?.port ?? 0 };
}

/**
 * The agent and router ports to check, at the peer's last working address. Null if no address ever worked, as with a
 * peer behind a NAT: a different host might refuse the connections, which would falsely prove that the peer is gone.
 */
export function portTarget(state: PeerState, peer: PeerId): ProbeTarget | null {
  const end = state.linkEnds.get(peer)?.host;
  const agent = (state.addresses.get(peer) ?? [])
    .map(({ addr, workedAt }) => ({ place: placeOfMultiaddr(addr), hasWorked: workedAt > 0 }))
    .find(({ place, hasWorked }) => place !== null && (hasWorked || place.host === end))?.place;
  if (agent === undefined || agent === null) return null;
  const facts = state.facts.get(peer);
  // Use the router-to-router port. A NAT or firewall that admits only peers always refuses the apps' HTTP port.
  return { peer, agent, router: facts === undefined ? agent : routerAt(facts, agent.host) };
}

/**
 * Whether this host can use an address that a peer announced. A loopback address is usable only if the link shows that
 * both peers share a host, or if this host has no other network.
 */
export function isUsable({ identity, linkEnds }: PeerState, peer: PeerId, host: string | undefined): boolean {
  if (host === undefined || !isLoopback(host)) return host !== undefined;
  const own = identity.hosts ?? [];
  const end = linkEnds.get(peer)?.host;
  return own.every(isLoopback) || (end !== undefined && (isLoopback(end) || own.includes(end)));
}

/** Where the router of a silent or removed peer may listen. Only its key proves that it is the one that answers. */
export function lastRouterPlaces(state: PeerState, peer: PeerId): readonly Place[] {
  const facts = state.facts.get(peer);
  if (facts !== undefined) return routerPlaces(state, facts);
  const port = routerPortOf(state, peer);
  const agents = (state.addresses.get(peer) ?? []).flatMap(({ addr }) => placeOfMultiaddr(addr) ?? []);
  return agents.map(({ host }) => ({ host, port }));
}

/** Hosts normally have the same ports, so only the exceptions are stored. */
export function routerPortOf({ routerPorts, identity }: PeerState, peer: PeerId): number {
  return routerPorts[peer] ?? parsePlace(identity.addrs.proxy)?.port ?? 0;
}
