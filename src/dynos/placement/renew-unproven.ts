/* Renews a web slot whose release is not live yet, so that the last live release can take its visitors back at once. */
import type { DynoFact } from '../../facts.ts';
import { HOST_MIB } from '../../lib/limits/memory-use.ts';
import { loadAt, runsAsWanted } from './cluster-snapshot.ts';
import { misfitOf, obstacleOf } from './eligible.ts';
import type { Context } from './plan-context.ts';
import { renewSlot, ROLLING_MAX } from './renew.ts';
import { spareMiB } from './room.ts';
import type { PlacementAction, PlacementPeer, WantedSlot, PlacementInput } from './types.ts';

type UnprovenSlot = WantedSlot & { readonly fallback: WantedSlot };

export function hasFallback(slot: WantedSlot): slot is UnprovenSlot {
  return slot.fallback !== undefined;
}

/** Asks the new dynos that owe a good answer. Until then, they count as starting. */
export function untilAnswered(
  { slot, fallback }: WantedSlot,
  own: readonly DynoFact[],
): { readonly facts: DynoFact[]; readonly actions: readonly PlacementAction[] } {
  const owes = ({ release, phase, answer }: DynoFact): boolean =>
    release !== fallback?.release && phase === 'up' && answer !== 'good';
  // A dyno that was up before the asking began may be the only one that serves.
  const old = own.findLast((fact) => fact.phase === 'up' && !owes(fact))?.dyno;
  return {
    facts: own.map((fact) => (owes(fact) && old !== undefined ? { ...fact, phase: 'starting' } : fact)),
    actions: own.filter(owes).map(({ dyno }) => ({ tag: 'ask', dyno, slot, ...(old && { old }) })),
  };
}

/**
 * Like `renewSlot`, but keeps the fallback's dyno where memory allows. It starts one only if the new dyno has had
 * trouble, is late, or has taken over from a host that ran one. A second start would only slow a good release down.
 */
export function renewUnproven(
  context: Context,
  slot: UnprovenSlot,
  own: readonly DynoFact[],
  mayRoll: boolean,
  late: PlacementInput['late'],
): readonly PlacementAction[] {
  const { snapshot } = context;
  const { fallback } = slot;
  const former = own.filter(({ release }) => release === fallback.release);
  // If an unproven release is replaced in turn, its dyno goes on serving until the next one is up.
  const renewal = renewSlot(slot, [...own.filter((fact) => !former.includes(fact)), ...former], mayRoll);
  const sparing = (kept: readonly DynoFact[]): readonly PlacementAction[] =>
    renewal.filter((action) => action.tag !== 'stop' || kept.every(({ dyno }) => dyno !== action.dyno));
  const me = snapshot.byId.get(snapshot.me);
  if (me === undefined || misfitOf(me, fallback) !== null) return renewal;
  const next = own.find((fact) => runsAsWanted(fact, slot));
  const isTakeover = (snapshot.claims.get(slot.slot) ?? []).some(
    ({ peer, fact }) => peer !== snapshot.me && standsBy(slot, fact),
  );
  const isAwaited = ({ dyno }: DynoFact): boolean =>
    own.every(({ phase }) => phase !== 'up') && (late?.has(dyno) === true || isTakeover);
  const isNeeded = next !== undefined && (next.crashes > 0 || next.answer === 'bad' || isAwaited(next));
  const hasRoom = hasRoomFor(context, me, slot, former.length === 0 ? fallback.memoryMiB : 0);
  // Without room, the fallback takes no more extra memory than a rolling replacement.
  if (isNeeded && (hasRoom || slot.index <= ROLLING_MAX))
    return [...sparing(former), ...renewSlot(fallback, former, true)];
  return hasRoom ? sparing(former.filter(({ phase }) => phase !== 'crashed')) : renewal;
}

/** Whether the dyno is the slot's fallback, and is up. */
export function standsBy(slot: WantedSlot, fact: DynoFact): boolean {
  return hasFallback(slot) && fact.release === slot.fallback.release && fact.phase === 'up';
}

/** The release cannot become live while one of its dynos waits for memory, so that dyno comes first. */
function hasRoomFor(
  { snapshot, wanted }: Context,
  me: PlacementPeer,
  { app }: WantedSlot,
  extraMiB: number,
): boolean {
  const { exitingMiB, unreservedMiB } = loadAt(snapshot, snapshot.me);
  const usedMiB = unreservedMiB === 0 ? 0 : unreservedMiB + HOST_MIB;
  const lacksRoom = (slot: WantedSlot): boolean =>
    !snapshot.claims.get(slot.slot)?.some(({ peer }) => snapshot.byId.get(peer)?.verdict === 'alive') &&
    obstacleOf(snapshot, me, slot) === 'room' &&
    snapshot.peers.every((peer) => obstacleOf(snapshot, peer, slot) !== null);
  return (
    spareMiB(snapshot, me) + exitingMiB >= usedMiB + extraMiB &&
    !wanted.some((slot) => slot.app === app && lacksRoom(slot))
  );
}
