import type { PeerFacts } from '../../facts.ts';
import { isClaim } from '../../dynos/placement/cluster-snapshot.ts';
import { isRoutine } from '../../dynos/placement/slot-index.ts';
import { rememberedPair } from '../../lib/collections/remembered-pair.ts';
import type { PeerState } from '../state.ts';
import type { Work } from '../work.ts';

/** A plan reads every peer, and every peer sends news. Up to this many peers, that is cheap enough. */
const PEERS_FEW = 100;
const ROUTINE_DELAY_MS = 2_000;

/** Asks for a plan after a peer's facts changed. In a large cluster, news that gives us nothing to do can wait. */
export function planForNews(work: Work, before: PeerFacts | undefined, after: PeerFacts): void {
  const { state, now } = work;
  if (state.facts.size < PEERS_FEW || before === undefined || mayConcernUs(state, before, after))
    work.replan = true;
  else state.routineAt = Math.min(state.routineAt, now.mono + ROUTINE_DELAY_MS);
}

/** False if no slot waits for a peer, and the sender keeps all its slots and claims none of ours. */
export function mayConcernUs(
  { placement, unplaced, dynos }: PeerState,
  before: PeerFacts,
  after: PeerFacts,
): boolean {
  if (placement.openSince.size > 0 || unplaced.length > 0 || placement.lapsed.has(after.peer)) return true;
  const { claimed, mayFreeSlots } = changeBetween(before, after);
  return mayFreeSlots || [...dynos.values()].some(({ slot }) => claimed.has(slot.slot));
}

/** Every receiver finds the same, so simulated peers share the result. */
const changeBetween = rememberedPair((before: PeerFacts, after: PeerFacts) => {
  const claimed = new Set(after.dynos.filter(isClaim).map(({ slot }) => slot));
  const hasDropped = before.dynos.some((fact) => isClaim(fact) && !claimed.has(fact.slot));
  return {
    claimed,
    mayFreeSlots: hasDropped || after.draining || after.shy.length > 0 || !isRoutine(before, after),
  };
});
