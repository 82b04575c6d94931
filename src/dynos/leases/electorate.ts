import type { PeerFacts } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import { digest } from '../../ledger/codec.ts';
import type { View } from '../../ledger/view.ts';

/** The peers that vote on leases: all members, reachable or not. */
export type Electorate = {
  /** `SIZE/DIGEST`. Peers vote for each other only if their ids are equal. */
  readonly id: string;
  readonly peers: readonly PeerId[];
  readonly majority: number;
  readonly from: View['members'];
};

export function electorateOf(from: View['members']): Electorate {
  const peers = [...from.values()].flatMap(({ peer, state }) => (state === 'member' ? [peer] : [])).sort();
  return { id: electorateId(peers), peers, majority: Math.floor(peers.length / 2) + 1, from };
}

export function electorateId(peers: readonly PeerId[]): string {
  return `${peers.length}/${digest(peers.toSorted().join(' ')).slice(0, 16)}`;
}

/**
 * Whether the members that last reported another electorate could be a majority of that one. This happens if several
 * hosts join the smaller side of a split.
 */
export function hasRival({ id, peers }: Electorate, facts: ReadonlyMap<PeerId, PeerFacts>): boolean {
  const others = peers.map((peer) => facts.get(peer)?.electorate ?? id).filter((other) => other !== id);
  return others.some((other) => others.length * 2 > Number.parseInt(other, 10));
}
