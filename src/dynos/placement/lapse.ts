import type { PeerId } from '../../ids.ts';
import type { PlacementPeer } from './types.ts';

/** A returning peer normally publishes new facts at once. If it does not, its old facts are trusted after this long. */
export const FRESH_FACTS_MS = 5_000;

/**
 * Peers that were down, with the version of their facts at the time. Those facts are stale until the peer publishes new
 * ones. A host that returns with no dynos must not win slots back through its old claims.
 */
export type Lapsed = ReadonlyMap<PeerId, Lapse>;

type Lapse = {
  readonly incarnation: number;
  readonly counter: number;
  /** Mono ms; null while it is down. */
  readonly returnedAt: number | null;
};

export function nextLapsed(lapsed: Lapsed, peers: readonly PlacementPeer[], now: number): Lapsed {
  const next = new Map<PeerId, Lapse>();
  for (const { facts, verdict } of peers) {
    if (verdict !== 'down' && verdict !== 'gone') continue;
    next.set(facts.peer, { incarnation: facts.incarnation, counter: facts.counter, returnedAt: null });
  }
  for (const [peer, before] of lapsed) {
    if (next.has(peer)) continue;
    const back = peers.find(({ facts }) => facts.peer === peer);
    if (back === undefined || isNewer(back.facts, before)) continue;
    const returnedAt = before.returnedAt ?? now;
    if (now < returnedAt + FRESH_FACTS_MS) next.set(peer, { ...before, returnedAt });
  }
  return next;
}

/** Treats a returning peer with stale facts as unreachable: it keeps its slots, but wins no contested or new ones. */
export function believed(lapsed: Lapsed, peers: readonly PlacementPeer[]): readonly PlacementPeer[] {
  if (lapsed.values().every(({ returnedAt }) => returnedAt === null)) return peers;
  return peers.map((peer) =>
    peer.verdict === 'alive' && lapsed.has(peer.facts.peer) ? { ...peer, verdict: 'unreachable' } : peer,
  );
}

export function nextLapseWake(lapsed: Lapsed): number {
  const ends = [...lapsed.values()].map(({ returnedAt }) =>
    returnedAt === null ? Infinity : returnedAt + FRESH_FACTS_MS,
  );
  return Math.min(Infinity, ...ends);
}

function isNewer(
  a: { readonly incarnation: number; readonly counter: number },
  b: { readonly incarnation: number; readonly counter: number },
): boolean {
  return a.incarnation > b.incarnation || (a.incarnation === b.incarnation && a.counter > b.counter);
}
