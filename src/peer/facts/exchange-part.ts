/*
 * Moves facts between peers. A peer broadcasts each change as a delta. Everything else, such as its list of blobs, is
 * sent only on request and one page at a time. A peer asks when a link comes up, when a delta does not follow its copy,
 * and when anti-entropy finds a newer version (`ask-facts.ts`).
 *
 * A delta is applied only once it is complete. With half of a peer's dynos, others would take over the other half.
 */

import { blocks, deltaBetween, supersedes, versionOf } from '../../hosts/deltas/delta.ts';
import type { Answering, FactsMessage } from '../../hosts/deltas/exchange.ts';
import { deltasSince, withDelta } from '../../hosts/deltas/history.ts';
import { joinPieces, pagesOf, wireBytes } from '../../hosts/deltas/pages.ts';
import type { PeerFacts } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import { assertNever } from '../../step.ts';
import { askOwner, factsOf, PAGE_WAIT_MS, setAsking, stopAnswering } from './ask-facts.ts';
import { onGreeting } from '../greeting.ts';
import { onDelta } from './heard-facts.ts';
import { withEntry, type Work } from '../work.ts';

/** Fits in a gossip message. */
const BROADCAST_BYTES_MAX = 14 * 1024;
/** About 120 MiB, which is more than the longest lists that facts may have. */
const EDITS_MAX = 4_096;

/** Makes these our published facts, and tells all peers what changed. */
export function publish(work: Work, facts: PeerFacts): void {
  const { state } = work;
  const delta = deltaBetween(state.own, facts);
  const bytes = wireBytes(delta);
  state.own = facts;
  state.exchange = { ...state.exchange, history: withDelta(state.exchange.history, delta, bytes) };
  work.effects.push({
    tag: 'gossip',
    message:
      bytes <= BROADCAST_BYTES_MAX
        ? { t: 'facts-delta', delta }
        : { t: 'facts-changed', version: versionOf(facts) },
  });
}

export function onFactsMessage(work: Work, from: PeerId, message: FactsMessage): void {
  switch (message.t) {
    case 'facts-delta':
      onDelta(work, message.delta);
      break;
    case 'facts-changed':
      if (supersedes(message.version, work.state.facts.get(from))) askOwner(work, from);
      break;
    case 'facts-ask':
      // A peer must learn that it is behind before our facts let it place dynos.
      if (message.ledger !== undefined) onGreeting(work, from, message.ledger);
      answer(work, from, message);
      break;
    case 'facts-page':
      onPage(work, from, message);
      break;
    case 'facts-next': {
      const open = work.state.exchange.answering.get(from);
      if (open?.id === message.id) sendPage(work, from, open, message.n);
      break;
    }
    default:
      assertNever(message);
  }
}

function answer(work: Work, to: PeerId, { id, held }: FactsMessage & { t: 'facts-ask' }): void {
  const { state } = work;
  const deltas = Object.entries(held).flatMap(([peer, version]) => {
    const facts = factsOf(state, peer as PeerId);
    if (facts === undefined) return [];
    if (peer === to) return version !== null && blocks(facts, version) ? [deltaBetween(null, facts)] : [];
    const history = peer === state.self ? state.exchange.history : [];
    return supersedes(facts, version) ? deltasSince(history, version, facts) : [];
  });
  const open = { id, pages: pagesOf(deltas) };
  if (open.pages.length > 1)
    state.exchange = { ...state.exchange, answering: withEntry(state.exchange.answering, to, open) };
  sendPage(work, to, open, 0);
}

function sendPage(work: Work, to: PeerId, { id, pages }: Answering, n: number): void {
  const more = n + 1 < pages.length;
  work.effects.push({ tag: 'send', to, message: { t: 'facts-page', id, n, pieces: pages[n] ?? [], more } });
  if (!more) stopAnswering(work, to);
}

function onPage(work: Work, from: PeerId, { id, n, pieces, more }: FactsMessage & { t: 'facts-page' }): void {
  const asking = work.state.exchange.asking.get(from);
  if (asking?.id !== id || asking.n !== n) return;
  const { deltas, edits } = joinPieces([...asking.edits, ...pieces]);
  if (edits.length > EDITS_MAX) {
    work.effects.push({ tag: 'alarm', text: 'facts refused', fields: { from, reason: 'too large' } });
    setAsking(work, from, null);
    return;
  }
  setAsking(work, from, more ? { ...asking, n: n + 1, edits, until: work.now.mono + PAGE_WAIT_MS } : null);
  for (const delta of deltas) onDelta(work, delta);
  if (more) work.effects.push({ tag: 'send', to: from, message: { t: 'facts-next', id, n: n + 1 } });
  else if (asking.isOvertaken) askOwner(work, from);
}
