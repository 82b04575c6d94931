import type { FloatingFact, PeerFacts } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';

export type Claim = { readonly peer: PeerId; readonly term: number };

/** Whether `a` keeps the address when both hold it. The later claim wins, because the network has learnt it last. */
export function beats(a: Claim, b: Claim): boolean {
  return a.term === b.term ? a.peer < b.peer : a.term > b.term;
}

export function factOn(facts: Pick<PeerFacts, 'floating'>, address: string): FloatingFact | undefined {
  return facts.floating?.[address];
}

/** The peer that holds the address, among the given ones. Leave out the peers that are down. */
export function holderOf(peers: Iterable<PeerFacts>, address: string): PeerId | null {
  let best: Claim | null = null;
  for (const facts of peers) {
    const term = factOn(facts, address)?.term;
    if (term === undefined) continue;
    const claim = { peer: facts.peer, term };
    if (best === null || beats(claim, best)) best = claim;
  }
  return best?.peer ?? null;
}
