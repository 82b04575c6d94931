import { CYCLE_AGAIN_MS, cycleAt } from '../../dynos/life/cycling.ts';
import type { DynoPhase } from '../../facts.ts';
import type { AppId } from '../../ids.ts';
import { phaseOf } from '../../dynos/life/life.ts';
import { verdictOf } from '../../hosts/membership/membership.ts';
import { onDyno } from './dynos-part.ts';
import type { Work } from '../work.ts';
import { isTestDyno } from '../../lib/names/test-dyno.ts';
import type { PeerState } from '../state.ts';

/**
 * Marks dynos that have been up for a day. Placement then replaces them start-first, like an old generation. Only one
 * dyno per app cycles at a time across the cluster; the others retry a minute later.
 */
export function cycleOld(work: Work): void {
  const { state, now } = work;
  if (now.mono < state.cycleAt) return;
  const due = [...state.dynos.values()]
    .filter((life) => cycleAt(life) <= now.mono)
    .sort((a, b) => cycleAt(a) - cycleAt(b));
  const changing = changingApps(work);
  for (const { dyno, slot } of mayCycle(work) ? due : []) {
    if (changing.has(slot.app)) continue;
    changing.add(slot.app);
    onDyno(work, dyno, { tag: 'cycle' });
  }
  const again = [...state.dynos.values()].map((life) => Math.max(cycleAt(life), now.mono + CYCLE_AGAIN_MS));
  state.cycleAt = Math.min(Infinity, ...again);
}

/** No cycling while this peer is stopping, draining, without a runtime or still booting. */
export function mayCycle({ state }: { readonly state: PeerState }): boolean {
  return !state.stopping && !state.draining && state.runtimeDown === null && state.placeFrom === null;
}

/** Apps with a dyno that is starting or cycling, here or on a live peer. */
function changingApps({ state }: Work): Set<AppId> {
  const changing = new Set<AppId>();
  for (const life of state.dynos.values()) {
    if (isTestDyno(life.slot)) continue;
    if (life.isCycling || isStarting(phaseOf(life))) changing.add(life.slot.app);
  }
  for (const facts of state.facts.values()) {
    if (verdictOf(state.membership, facts.peer) !== 'alive') continue;
    for (const { app, index, phase, cycling } of facts.dynos) {
      if (isTestDyno({ index })) continue;
      if (cycling === true || isStarting(phase)) changing.add(app);
    }
  }
  return changing;
}

function isStarting(phase: DynoPhase): boolean {
  return phase === 'fetching' || phase === 'starting';
}
