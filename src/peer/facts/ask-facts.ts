import { isNewer, versionOf } from '../../hosts/deltas/delta.ts';
import type { Asking } from '../../hosts/deltas/exchange.ts';
import type { PeerFacts } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import { verdictOf } from '../../hosts/membership/membership.ts';
import type { FactVersions } from '../messages.ts';
import type { PeerState } from '../state.ts';
import { withEntry, withoutEntry, type Work } from '../work.ts';

/** After this long without a page, the next delta or anti-entropy round may ask again. */
export const PAGE_WAIT_MS = 10_000;

export function factsOf(state: PeerState, peer: PeerId): PeerFacts | undefined {
  return peer === state.self ? state.own : state.facts.get(peer);
}

/** Asks `to` for what it has of these peers' facts beyond our copies. Replaces any earlier request to it. */
export function askFacts(work: Work, to: PeerId, peers: readonly PeerId[], ledger?: string): void {
  const { state, now } = work;
  const id = state.exchange.lastId + 1;
  const held = Object.fromEntries(
    peers.map((peer) => {
      const facts = factsOf(state, peer);
      return [peer, facts === undefined ? null : versionOf(facts)];
    }),
  );
  state.exchange = { ...state.exchange, lastId: id };
  setAsking(work, to, { id, n: 0, edits: [], until: now.mono + PAGE_WAIT_MS, isOvertaken: false });
  work.effects.push({
    tag: 'send',
    to,
    message: { t: 'facts-ask', id, held, ...(ledger === undefined ? {} : { ledger }) },
  });
}

/** Asks a peer for its own facts, now or after the answer that it is sending. */
export function askOwner(work: Work, peer: PeerId): void {
  if (!work.state.connected.has(peer)) return;
  const asking = openRequest(work, peer);
  if (asking === null) askFacts(work, peer, [peer]);
  else if (!asking.isOvertaken) setAsking(work, peer, { ...asking, isOvertaken: true });
}

/**
 * Asks for the facts of which `from` has newer versions. Their owners are asked where possible, since only they keep
 * deltas. The rest come from one neighbour at a time.
 */
export function askForNewer(work: Work, from: PeerId, theirs: FactVersions): void {
  const { state } = work;
  const newer = Object.entries(theirs).flatMap(([id, [incarnation, counter]]) => {
    const peer = id as PeerId;
    const held = factsOf(state, peer);
    return held === undefined || isNewer({ incarnation, counter }, held) ? [peer] : [];
  });
  const { direct = [], third = [] } = Object.groupBy(newer, (peer) =>
    peer === from || canAsk(state, peer) ? 'direct' : 'third',
  );
  if (third.length > 0 && openRequest(work, from) === null && !isAskingNeighbour(work))
    askNeighbour(work, from, third);
  for (const peer of direct) askOwner(work, peer);
}

export function askNeighbour(work: Work, peer: PeerId, peers: readonly PeerId[], ledger?: string): void {
  const { state } = work;
  askFacts(work, peer, peers, ledger);
  state.exchange = { ...state.exchange, neighbour: { peer, id: state.exchange.lastId } };
}

function canAsk(state: PeerState, peer: PeerId): boolean {
  return state.connected.has(peer) && verdictOf(state.membership, peer) === 'alive';
}

export function isAskingNeighbour(work: Work): boolean {
  const { neighbour } = work.state.exchange;
  return neighbour !== null && openRequest(work, neighbour.peer)?.id === neighbour.id;
}

function openRequest({ state, now }: Work, peer: PeerId): Asking | null {
  const asking = state.exchange.asking.get(peer);
  return asking !== undefined && now.mono < asking.until ? asking : null;
}

export function setAsking(work: Work, peer: PeerId, next: Asking | null): void {
  const { state } = work;
  const { asking } = state.exchange;
  state.exchange = {
    ...state.exchange,
    asking: next === null ? withoutEntry(asking, peer) : withEntry(asking, peer, next),
  };
  // A peer that is booting waits for its answers.
  if (state.placeFrom !== null && state.exchange.asking.size === 0) work.replan = true;
}

export function stopAnswering({ state }: Work, peer: PeerId): void {
  const { answering } = state.exchange;
  if (answering.has(peer)) state.exchange = { ...state.exchange, answering: withoutEntry(answering, peer) };
}
