import type { DynoFact } from '../../facts.ts';
import type { SlotKey } from '../../ids.ts';
import { isClaim, isLeaving, isWilling, type ClusterSnapshot } from './cluster-snapshot.ts';
import { settleDuplicate } from './duplicates.ts';
import { misfitOf, stoppedVolume } from './eligible.ts';
import { hasLostFolder } from '../../lib/reports/folder-state.ts';
import type { Context } from './plan-context.ts';
import { ROLLING_MAX, isRolling, renewSlot, renewStopFirst } from './renew.ts';
import type { PlacementAction, PlacementInput, WantedSlot } from './types.ts';
import { vacancyOf } from './vacancy.ts';
import { inRuntime, stopsFirst } from './wanted.ts';
import { awaitsSwitch } from './seat-slots.ts';
import { lacksLender } from './shared-networks.ts';
import { hasFallback, renewUnproven, untilAnswered } from './renew-unproven.ts';

/** Plans this peer's dynos: stops those that are unwanted or have lost their slot, and updates the rest. */
export function planOwn(
  context: Context,
  { lacksLease, isAsked, late }: PlacementInput,
): readonly PlacementAction[] {
  const { snapshot, wanted } = context;
  if (snapshot.unsettled.size === 0) return [];
  const me = snapshot.byId.get(snapshot.me);
  const unsettled = ownUnsettled(snapshot, me?.facts.dynos ?? []);
  const own = Map.groupBy(unsettled, ({ slot }) => slot);
  const actions = unsettled
    .filter((fact) => isClaim(fact) && !snapshot.slots.has(fact.slot))
    .map(({ dyno, slot }) => stop(dyno, slot, 'unwanted'));
  const rolling = new Map<string, number>();
  for (const slot of wanted) {
    const facts = own.get(slot.slot) ?? [];
    if (facts.length > 0 && slot.fallback !== undefined && isAsked?.(slot) === true) {
      const asked = untilAnswered(slot, facts);
      own.set(slot.slot, asked.facts);
      actions.push(...asked.actions);
    }
    if (isRolling(inRuntime(slot, me?.facts.runtime), own.get(slot.slot) ?? []))
      rolling.set(slot.app, (rolling.get(slot.app) ?? 0) + 1);
  }
  for (const slot of wanted) {
    const facts = own.get(slot.slot)?.filter(isClaim) ?? [];
    if (facts.length === 0) continue;
    if (
      stoppedVolume(slot) !== undefined ||
      (me !== undefined && lacksLender(me.facts, slot.container)) ||
      (me !== undefined && hasLostFolder(me.facts, slot.container)) ||
      slot.volumes.some(
        ({ peer, left }) => peer !== snapshot.me && (slot.isSeat === true || left === snapshot.me),
      )
    ) {
      actions.push(...facts.map(({ dyno }) => stop(dyno, slot.slot, 'unwanted')));
      continue;
    }
    const duplicate = settleDuplicate(snapshot, slot);
    if (duplicate.isBelow) {
      const why = isWillingHere(snapshot, slot) ? 'duplicate' : 'moved';
      actions.push(...duplicate.stop.map(({ dyno }) => stop(dyno, slot.slot, why)));
      continue;
    }
    const count = rolling.get(slot.app) ?? 0;
    // If the replacement cannot start here, keep the current dyno until one can start, here or elsewhere.
    const canStart = me !== undefined && me.facts.runtimeDown === undefined && misfitOf(me, slot) === null;
    if (stopsFirst(inRuntime(slot, me?.facts.runtime))) {
      const stops = renewStopFirst(
        slot,
        facts,
        canStart && count < ROLLING_MAX && !awaitsSwitch(slot, facts) && lacksLease?.(slot) !== true,
      );
      if (stops.length > 0) rolling.set(slot.app, count + 1);
      actions.push(...stops);
      continue;
    }
    const mayRoll = count < ROLLING_MAX && !leavesSoon(snapshot, slot);
    const renewal = hasFallback(slot)
      ? renewUnproven(context, slot, facts, mayRoll, late)
      : renewSlot(slot, facts, mayRoll);
    const starts = renewal.some(({ tag }) => tag === 'start');
    if (starts && !canStart) continue;
    if (starts) rolling.set(slot.app, count + 1);
    actions.push(...renewal);
  }
  return actions;
}

/** The dynos in unsettled slots, in their order. The others are not read. */
function ownUnsettled(
  { me, unsettled, claims, exiting }: ClusterSnapshot,
  dynos: readonly DynoFact[],
): readonly DynoFact[] {
  if (unsettled.size >= dynos.length) return dynos.filter(({ slot }) => unsettled.has(slot));
  return [...unsettled]
    .flatMap((slot) => [...(claims.get(slot) ?? []), ...(exiting.get(slot) ?? [])])
    .flatMap(({ peer, fact }) => (peer === me ? dynos.indexOf(fact) : []))
    .sort((a, b) => a - b)
    .map((at) => dynos[at] as DynoFact);
}

/** Whether this peer is leaving and another can take the slot now. If so, the new generation starts there instead. */
function leavesSoon(snapshot: ClusterSnapshot, slot: WantedSlot): boolean {
  const me = snapshot.byId.get(snapshot.me);
  if (me === undefined || !isLeaving(me)) return false;
  const vacancy = vacancyOf(snapshot, slot, null, 0, () => false);
  return vacancy.tag === 'open' && snapshot.peers.some(vacancy.isCandidate);
}

function isWillingHere(snapshot: ClusterSnapshot, slot: WantedSlot): boolean {
  const me = snapshot.byId.get(snapshot.me);
  return me !== undefined && isWilling(me, slot.slot) && misfitOf(me, slot) === null;
}

function stop(
  dyno: DynoFact['dyno'],
  slot: SlotKey,
  why: 'unwanted' | 'duplicate' | 'moved',
): PlacementAction {
  return { tag: 'stop', dyno, slot, why };
}
