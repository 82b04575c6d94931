import { createHash } from 'node:crypto';
import type { PeerFacts } from '../facts.ts';
import { vectorOf } from '../ledger/author-logs.ts';
import { compareText } from '../dynos/placement/wanted.ts';
import { remembered } from '../lib/collections/remembered.ts';
import type { PeerState } from './state.ts';

const entryOf = remembered((facts: PeerFacts): string =>
  JSON.stringify([facts.peer, [facts.incarnation, facts.counter]]),
);

/** Hashes the JSON of the vector and of the facts' versions, each sorted by key. All formats must hash the same text. */
export function digestOf(state: PeerState): string {
  const vector = JSON.stringify(Object.entries(vectorOf(state.logs)).sort(([a], [b]) => compareText(a, b)));
  const text = `[${vector},[${sortedFacts(state).map(entryOf).join()}]]`;
  return createHash('sha256').update(text).digest('base64').slice(0, 22);
}

/** The electorate is already sorted, and usually names every peer whose facts we have. */
function sortedFacts({ electorate, facts, own, self }: PeerState): readonly PeerFacts[] {
  const listed = electorate.peers
    .map((peer) => (peer === self ? own : facts.get(peer)))
    .filter((each) => each !== undefined);
  if (listed.length === facts.size + 1) return listed;
  return [own, ...facts.values()].sort((a, b) => compareText(a.peer, b.peer));
}
