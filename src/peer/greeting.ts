/*
 * The first exchange on a link. After a power cut every peer gets a link to every other, so its size must not depend on
 * the number of peers.
 */

import type { PeerId } from '../ids.ts';
import { vectorOf, type AuthorLogs } from '../ledger/author-logs.ts';
import { digest } from '../ledger/codec.ts';
import { remembered } from '../lib/collections/remembered.ts';
import { askFacts, askNeighbour, isAskingNeighbour } from './facts/ask-facts.ts';
import { sendVector, syncDigest } from './ledger-part.ts';
import type { Work } from './work.ts';

/** In a burst of new links, third peers' facts are compared with one neighbour in this time. */
const COMPARE_EVERY_MS = 1_000;

const ledgerDigest = remembered((logs: AuthorLogs): string =>
  digest(Object.entries(vectorOf(logs)).map(String).sort().join()),
);

/**
 * Asks for the peer's facts and for our own, which reveal a disk that was restored or cloned. The first neighbour after
 * a start is asked for those of all members.
 */
export function greet(work: Work, peer: PeerId): void {
  const { self, facts, logs, fold } = work.state;
  if (facts.size > 0 || isAskingNeighbour(work)) askFacts(work, peer, [self, peer], ledgerDigest(logs));
  else askNeighbour(work, peer, [...fold.view.members.keys()], ledgerDigest(logs));
}

export function onGreeting(work: Work, from: PeerId, ledger: string): void {
  const { state, now } = work;
  if (ledger !== ledgerDigest(state.logs)) {
    sendVector(work, from, false);
  } else if (now.mono >= state.exchange.comparedAt + COMPARE_EVERY_MS) {
    state.exchange = { ...state.exchange, comparedAt: now.mono };
    work.effects.push({ tag: 'send', to: from, message: { t: 'digest', digest: syncDigest(work) } });
  }
  // The neighbour may know less than the peers that connect after it.
  state.syncAt = Math.min(state.syncAt, now.mono + COMPARE_EVERY_MS);
}
