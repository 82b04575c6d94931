import { deepStrictEqual } from 'node:assert';
import type { PeerFacts } from '../../src/facts.ts';
import type { PeerState } from '../../src/peer/state.ts';
import { compareText } from '../../src/dynos/placement/wanted.ts';

/** Looking at every copy in every step would dominate the runs of large clusters. */
const PEERS_MAX = 20;

/** Checks that each copy of a peer's facts equals what that peer published, whichever deltas it was built from. */
export class FactCopies {
  readonly #published = new Map<string, PeerFacts>();

  onStep({ state }: { readonly state: PeerState }, before: PeerState): void {
    if (state.fold.view.members.size > PEERS_MAX) return;
    if (state === before || state.own !== before.own) this.#published.set(keyOf(state.own), state.own);
    if (state.facts === before.facts) return;
    for (const copy of state.facts.values()) {
      if (copy === before.facts.get(copy.peer)) continue;
      const original = this.#published.get(keyOf(copy));
      if (original !== undefined) deepStrictEqual(contentsOf(copy), contentsOf(original));
    }
  }
}

function keyOf({ peer, series, counter }: PeerFacts): string {
  return `${peer}/${series}/${counter}`;
}

/** The facts without what may differ between copies: the order of items, and the incarnation. */
export function contentsOf(facts: PeerFacts): PeerFacts {
  const byDyno = (a: { dyno: string }, b: { dyno: string }): number => compareText(a.dyno, b.dyno);
  return {
    ...facts,
    incarnation: 0,
    dynos: facts.dynos.toSorted(byDyno),
    oneOffs: facts.oneOffs.toSorted(byDyno),
    blobs: facts.blobs.toSorted(),
    shy: facts.shy.toSorted(),
  };
}
