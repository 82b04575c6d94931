import { ChunkedMap } from '../../lib/collections/chunked-map.ts';
import {
  applyDelta,
  blocks,
  follows,
  sharingWith,
  supersedes,
  type FactsDelta,
} from '../../hosts/deltas/delta.ts';
import type { PeerFacts } from '../../facts.ts';
import { rememberedPair } from '../../lib/collections/remembered-pair.ts';
import { noteAnnounced } from '../addresses-part.ts';
import { askOwner } from './ask-facts.ts';
import { detect, isMember } from '../membership-part.ts';
import { isComplete } from '../parsing/parse-facts.ts';
import { checkOwnFacts } from '../restore-part.ts';
import { planForNews } from '../dynos/routine-news.ts';
import { forgetMended, noteTakeover } from '../twins-part.ts';
import { type Work } from '../work.ts';
import { noteFormat } from '../floor-part.ts';
import { floorOf } from '../../ledger/floor.ts';

/** Simulated peers that apply one delta to one record share the result. */
const applied = rememberedPair<PeerFacts, FactsDelta, PeerFacts>(applyDelta);

/** Applies a delta to our copy of a peer's facts, or asks for the deltas that we missed. */
export function onDelta(work: Work, delta: FactsDelta): void {
  const held = work.state.facts.get(delta.peer);
  if (!supersedes(delta, held)) return;
  const base = held !== undefined && follows(delta, held) ? held : null;
  if (base === null && delta.base !== null) return askOwner(work, delta.peer);
  const facts = base === null ? applyDelta(null, delta) : applied(base, delta);
  if (!isComplete(facts))
    work.effects.push({ tag: 'alarm', text: 'facts refused', fields: { peer: facts.peer } });
  else if (base === null) takeWhole(work, facts);
  else keep(work, facts);
}

function takeWhole(work: Work, facts: PeerFacts): void {
  const { state } = work;
  const { peer } = facts;
  if (peer === state.self) outdoForgotten(work, facts);
  if (peer === state.self || !isMember(work, peer)) return;
  // A member of the previous release may pass on such facts.
  if (facts.format < floorOf(state.fold.view)) return noteFormat(work, peer, facts.format);
  keep(work, sharingWith(state.facts.get(peer), facts));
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
