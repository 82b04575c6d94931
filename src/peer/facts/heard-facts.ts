import { ChunkedMap } from '../../lib/collections/chunked-map.ts';
import {
  applyDelta,
  blocks,
  follows,
  isNewer,
  sharingWith,
  supersedes,
  type FactsDelta,
} from '../../hosts/deltas/delta.ts';
import type { PeerFacts } from '../../facts.ts';
import { rememberedPair } from '../../lib/collections/remembered-pair.ts';
import { noteAnnounced } from '../addresses-part.ts';
import { askOwner, canAsk } from './ask-facts.ts';
import { detect, isMember } from '../membership-part.ts';
import { readsDeltas, sendRecords } from './older-facts.ts';
import { isComplete, parseFacts } from '../parsing/parse-facts.ts';
import { checkOwnFacts } from '../restore-part.ts';
import { planForNews } from '../dynos/routine-news.ts';
import { forgetMended, noteTakeover } from '../twins-part.ts';
import { type Work } from '../work.ts';

/** Simulated peers that apply one delta to one record share the result. */
const applied = rememberedPair<PeerFacts, FactsDelta, PeerFacts>(applyDelta);

/** Applies a delta to our copy of a peer's facts, or asks for the deltas that we missed. */
export function onDelta(work: Work, delta: FactsDelta): void {
  const held = work.state.facts.get(delta.peer);
  if (!supersedes(delta, held)) return;
  const base = held !== undefined && follows(delta, held) ? held : null;
  if (base === null && delta.base !== null) return askOwner(work, delta.peer);
  const facts = base === null ? applyDelta(null, delta) : applied(base, delta);
  if (!isComplete(facts)) refuse(work, facts);
  else if (base === null) takeWhole(work, facts);
  else keep(work, facts);
}

/** Takes whole records, which older agents send, if they are newer than our copies. */
export function onFacts(work: Work, records: readonly unknown[]): void {
  for (const record of records) {
    // Gossip and anti-entropy deliver most records several times. Checking the version is cheaper than parsing.
    if (isOld(work, record)) continue;
    const facts = parseFacts(record);
    if (facts === null) refuse(work, record);
    else takeWhole(work, facts);
  }
}

function takeWhole(work: Work, facts: PeerFacts): void {
  const { state } = work;
  const { peer } = facts;
  if (peer === state.self) outdoForgotten(work, facts);
  if (peer === state.self || !isMember(work, peer)) return;
  const before = state.facts.get(peer);
  // A copy that was made for older agents may lack blobs, so it serves only where the original is out of reach.
  const isCopy = readsDeltas(facts) && facts.series === undefined;
  if (!isCopy || before?.series === undefined || !canAsk(state, peer)) keep(work, sharingWith(before, facts));
  if (isCopy) askOwner(work, peer);
  // Until now we sent it deltas, which it ignored.
  const provesOlder = !readsDeltas(facts) && (before === undefined || readsDeltas(before));
  if (provesOlder && state.connected.has(peer)) sendRecords(work, peer, [state.own]);
}

function keep(work: Work, facts: PeerFacts): void {
  const { state } = work;
  const before = state.facts.get(facts.peer);
  if (before !== undefined) noteTakeover(work, before, facts);
  forgetMended(work, facts);
  state.facts = ChunkedMap.from(state.facts).with(facts.peer, facts);
  noteAnnounced(work, facts);
  if (state.membership.members.get(facts.peer)?.incarnation === 0)
    detect(work, { tag: 'hearsay', peer: facts.peer, incarnation: facts.incarnation });
  planForNews(work, before, facts);
}

function refuse(work: Work, record: unknown): void {
  const { peer } = (record ?? {}) as Partial<PeerFacts>;
  work.effects.push({ tag: 'alarm', text: 'facts refused', fields: { peer } });
}

function isOld({ state }: Work, record: unknown): boolean {
  const version = record as Partial<PeerFacts> | null | undefined;
  const held = version?.peer === undefined ? undefined : state.facts.get(version.peer);
  return held !== undefined && !isNewer(version as PeerFacts, held);
}

/**
 * Raises our incarnation if another peer holds a newer version of our facts than we do. This happens when a restored
 * backup makes us reuse an incarnation. Peers would otherwise keep the stale facts until our counter overtook them,
 * which might never happen.
 */
function outdoForgotten(work: Work, facts: PeerFacts): void {
  // Record this before comparing versions: a rumour sent with these facts may already have raised our incarnation.
  noteTakeover(work, work.state.own, facts);
  checkOwnFacts(work, facts);
  if (!blocks(facts, work.state.own)) return;
  detect(work, { tag: 'forgotten', incarnation: facts.incarnation });
}
