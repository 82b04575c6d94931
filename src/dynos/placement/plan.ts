/*
 * Placement decides which dynos this peer runs. There is no central scheduler: each peer plans for itself from the
 * wanted slots and all peers' facts. When the failure detector (`src/hosts/membership/membership.ts`) reports a dead peer:
 *
 * 1. `src/dynos/placement/takeover.ts` frees its slots: at once if it is `gone`; after 2 s for `web` and 10 s for other types
 *    if it is `down`. If half of the members went down together, the delays triple and a quarter of the slots are freed
 *    at a time.
 * 2. Each peer ranks the candidates for every free slot (`src/dynos/placement/rank.ts`). The best claims it in its facts;
 *    rank r waits r × 250 ms and checks again (`src/dynos/placement/plan-open.ts`). The top ranks already have the slug
 *    unpacked (`src/dynos/placement/plan-warm.ts`).
 * 3. `src/peer/dynos/dynos-part.ts` creates the dyno, and `agent/peer/dyno-manager.ts` starts it. Once it accepts
 *    connections, it is published as `up` (`src/peer/facts/facts-part.ts`) and every router uses it.
 * 4. If the host returns, peers trust only its new facts (`src/dynos/placement/lapse.ts`). Slots move back one at a time, and
 *    only if the load is uneven (`src/dynos/placement/rebalance.ts`). If two peers run the same slot,
 *    `src/dynos/placement/duplicates.ts` picks the one that keeps it.
 *
 * A plan looks only at the slots that `src/dynos/placement/slot-index.ts` finds unsettled. `src/peer/dynos/plan-part.ts` decides
 * when to plan.
 */

import { parseSlotKey, type SlotKey } from '../../ids.ts';
import type { Now } from '../../step.ts';
import { believed, nextLapseWake, nextLapsed, type Lapsed } from './lapse.ts';
import type { Context } from './plan-context.ts';
import { planOpen } from './plan-open.ts';
import { planOwn } from './plan-own.ts';
import { NO_WARMTH, planWarm, type Warmth } from './plan-warm.ts';
import { BALANCED, nextBalance, nextBalanceWake, type Balance } from './rebalance.ts';
import { nextResting, restingSlots, type Resting } from './resting.ts';
import { SlotIndex } from './slot-index.ts';
import { nextBrake, type Brake } from './takeover.ts';
import type { PlacementAction, PlacementInput, Unplaced } from './types.ts';
import { compareSlots, compareText } from './wanted.ts';
import { needsLease } from '../../lib/limits/needs-lease.ts';
import { isTestDyno } from '../../lib/names/test-dyno.ts';

/** What this peer remembers between plans. Times are mono ms. */
export type PlacementState = {
  readonly lapsed: Lapsed;
  /** When this peer first saw each slot as open. */
  readonly openSince: ReadonlyMap<SlotKey, number>;
  readonly brake: Brake | null;
  readonly balance: Balance;
  readonly resting: Resting;
  readonly warmth: Warmth;
  readonly index: SlotIndex;
  readonly wakeAt: number;
};

export type Plan = {
  readonly state: PlacementState;
  readonly actions: readonly PlacementAction[];
  readonly unplaced: readonly Unplaced[];
};

export function createPlacement(): PlacementState {
  return {
    lapsed: new Map(),
    openSince: new Map(),
    brake: null,
    balance: BALANCED,
    resting: new Map(),
    warmth: NO_WARMTH,
    index: new SlotIndex(),
    wakeAt: Infinity,
  };
}

/** When to plan again even if no input changes, in mono ms. */
export function nextPlacementWake(state: PlacementState): number {
  return state.wakeAt;
}

/** The sorted slots that this peer avoids and wants to hand over. They are published as `shy` in its facts. */
export function handovers(state: PlacementState): readonly SlotKey[] {
  const slots = new Set(restingSlots(state.resting));
  if (state.balance.offer !== null) slots.add(state.balance.offer.slot);
  return [...slots].sort(compareText);
}

/**
 * Plans this peer's next actions, so that every wanted slot runs exactly once and running dynos stay in place. The same
 * facts give the same assignment on every peer, in any order. `settleDuplicate` resolves brief disagreements. The
 * caller must apply the actions, and reflect them in our facts, before planning again.
 */
export function planPlacement(state: PlacementState, input: PlacementInput, now: Now): Plan {
  const lapsed = nextLapsed(state.lapsed, input.peers, now.mono);
  const { index } = state;
  const snapshot = index.snapshot({ ...input, peers: believed(lapsed, input.peers) });
  const wanted = [...snapshot.unsettled].flatMap((slot) => snapshot.slots.get(slot) ?? []).sort(compareSlots);
  const brake = nextBrake(state.brake, snapshot, now.mono);
  const resting = nextResting(state.resting, snapshot, now.mono);
  const context: Context = { snapshot, wanted, brake, resting, now: now.mono };
  const balance = nextBalance(state.balance, snapshot, now.mono);
  const own = planOwn(context, input);
  // From here on, the snapshot includes the predicted assignments of open slots.
  const open = planOpen(context, state.openSince);
  const warm = planWarm(context, input, state.warmth);
  const wakeAt = Math.min(open.wakeAt, warm.wakeAt, nextBalanceWake(balance), nextLapseWake(lapsed));
  return {
    state: { lapsed, openSince: open.openSince, brake, balance, resting, warmth: warm.warmth, index, wakeAt },
    actions: [...own, ...open.actions, ...warm.actions],
    unplaced: [...open.unplaced, ...waitingForLeases(context, open.unplaced)].filter(
      ({ slot }) => !isTestDyno(parseSlotKey(slot)),
    ),
  };
}

/** Slots that a live peer has claimed but cannot start yet. */
function waitingForLeases({ snapshot, wanted }: Context, known: readonly Unplaced[]): readonly Unplaced[] {
  return wanted.filter(needsLease).flatMap(({ slot }): Unplaced[] => {
    if (known.some((each) => each.slot === slot)) return [];
    const facts = snapshot.peers.find(
      (each) => each.verdict === 'alive' && each.facts.waits?.[slot] !== undefined,
    )?.facts;
    const reason = facts?.waits?.[slot];
    if (reason === undefined) return [];
    const isNormal = facts?.normalWaits?.includes(slot) === true;
    const peers = snapshot.peers.flatMap((each) => (each.verdict === 'alive' ? [] : each.facts.peer));
    return [{ slot, tag: isNormal ? 'normal-wait' : 'lease', reason, peers }];
  });
}
