import type { DynoFact } from '../../facts.ts';
import { isClaim, runsAsWanted } from './cluster-snapshot.ts';
import type { PlacementAction, WantedSlot } from './types.ts';
import { stopsFirst } from './wanted.ts';

/** The most slots of one app that a peer replaces at a time. */
export const ROLLING_MAX = 2;

/**
 * Updates our dynos in a slot to the wanted generation, start-first: the old dyno serves until the new one is up.
 * @param own our dynos in the slot, excluding those that are draining or stopping
 * @param mayRoll false if the app has reached `ROLLING_MAX`, or the slot is about to move to another peer
 */
export function renewSlot(
  slot: WantedSlot,
  own: readonly DynoFact[],
  mayRoll: boolean,
): readonly PlacementAction[] {
  const best = own.filter((fact) => runsAsWanted(fact, slot)).sort(compareProgress)[0];
  const olds = own.filter((fact) => fact !== best);
  if (best?.phase === 'up') return olds.map((old) => stop(old, runsAsWanted(old, slot)));
  const serving = olds.find(
    (fact) => fact.phase === 'up' && (slot.isForced !== true || fact.release === slot.release),
  );
  // Crashed dynos, and replacements superseded before they were up, serve nothing and can stop at once.
  const stops = olds.filter((old) => old !== serving).map((old) => stop(old, runsAsWanted(old, slot)));
  if (best !== undefined) return stops;
  if (serving !== undefined && !mayRoll) return stops;
  const replaces = (serving ?? olds[0])?.dyno ?? null;
  return [{ tag: 'start', slot, replaces }, ...stops];
}

/**
 * Like `renewSlot`, for a slot that `stopsFirst`. The new dyno starts after the old one exits.
 */
export function renewStopFirst(
  slot: WantedSlot,
  own: readonly DynoFact[],
  mayRoll: boolean,
): readonly PlacementAction[] {
  const best = own.filter((fact) => runsAsWanted(fact, slot)).sort(compareProgress)[0];
  const olds = own.filter((fact) => fact !== best);
  const isSpared = (fact: DynoFact): boolean => best === undefined && !mayRoll && fact.phase === 'up';
  return olds.filter((old) => !isSpared(old)).map((old) => stop(old, runsAsWanted(old, slot)));
}

/**
 * Whether a replacement is in progress: an old dyno is serving and the new one is not up yet. If the slot stops first:
 * a dyno is stopping or starting, and none is up.
 * @param own our dynos in the slot, including those that are draining or stopping
 */
export function isRolling(slot: WantedSlot, own: readonly DynoFact[]): boolean {
  if (stopsFirst(slot)) {
    return own.some(({ phase }) => phase !== 'crashed') && own.every(({ phase }) => phase !== 'up');
  }
  const current = own.filter((fact) => isClaim(fact) && runsAsWanted(fact, slot));
  const hasServingOld = own.some((fact) => fact.phase === 'up' && !runsAsWanted(fact, slot));
  return hasServingOld && current.length > 0 && current.every((fact) => fact.phase !== 'up');
}

const PROGRESS = { up: 0, starting: 1, fetching: 2, crashed: 3, draining: 4, stopping: 5 } as const;

function compareProgress(a: DynoFact, b: DynoFact): number {
  return PROGRESS[a.phase] - PROGRESS[b.phase] || (a.dyno < b.dyno ? -1 : 1);
}

function stop({ dyno, slot }: DynoFact, isTwin: boolean): PlacementAction {
  return { tag: 'stop', dyno, slot, why: isTwin ? 'duplicate' : 'replaced' };
}
