import { travelMs } from '../../hosts/membership/timing.ts';
import { databaseHosts } from '../../dynos/placement/near-database.ts';
import { nextPlacementWake, planPlacement } from '../../dynos/placement/plan.ts';
import type { PlacementPeer, WantedSlot } from '../../dynos/placement/types.ts';
import { wantedSlots } from '../../dynos/placement/wanted.ts';
import { hasBooted } from '../boot-part.ts';
import { act, onDyno } from './dynos-part.ts';
import { ownFacts } from '../facts/facts-part.ts';
import { sleepsHere } from './sleep-part.ts';
import type { PeerState } from '../state.ts';
import type { Work } from '../work.ts';
import { isBehind } from './outdated-part.ts';
import { awaitsLease } from '../leases/leased-writers.ts';
import { awaitingSlugs, changingDynos } from './busy-dynos.ts';
import { followMode } from '../leases/follow-mode.ts';
import { asksNewDynos } from '../../ledger/outcomes/must-answer.ts';
import type { View } from '../../ledger/view.ts';
import type { DynoId } from '../../ids.ts';
import { readyFallback } from '../../ledger/outcomes/fallback.ts';
import { underOrders } from '../leases/stop-orders.ts';
import { onEachRoot } from '../patches/choose-root.ts';

/** The pause between plans grows with the cluster. A small cluster has none. */
const SLOTS_WITHOUT_PAUSE = 100;
const PAUSE_MS_PER_SLOT = 0.1;
/** Well below `RANK_DELAY_MS`, so that the best-ranked peer still claims first. */
const PAUSE_MS_MAX = 100;
/** How long visitors wait for an unproven release before its fallback starts too. */
const LATE_MS = 10_000;

/**
 * Asks placement what this peer should do, and does it. A burst of news about dynos shares one plan. A write, a wake, a
 * verdict on a peer and placement's own timers never wait.
 */
export function placeIfDue(work: Work): void {
  const { state, now } = work;
  if (isBehind(state)) return;
  const isDue = now.mono >= planWake(state);
  if (!isDue && !work.replan) return;
  state.routineAt = Infinity;
  const { wanted, planned } = state;
  const isWantedStale = wanted.view !== state.fold.view || wanted.naps !== state.sleep.naps;
  const isUrgent = isDue || isWantedStale || planned.verdictChanges !== state.verdictChanges;
  state.planned = { ...planned, isOwed: !isUrgent && now.mono < planned.pausedUntil };
  if (state.planned.isOwed || state.stopping || !hasBooted(work)) return;
  if (isWantedStale) state.wanted = wantedIn(state);
  followMode(work);
  const pauseMs = Math.min(
    PAUSE_MS_MAX,
    (state.wanted.slots.length - SLOTS_WITHOUT_PAUSE) * PAUSE_MS_PER_SLOT,
  );
  const pausedUntil = now.mono + Math.floor(pauseMs);
  state.planned = { verdictChanges: state.verdictChanges, pausedUntil, isOwed: false };
  place(work);
}

/** When to plan even if nothing else happens, in mono ms. */
export function planWake(state: PeerState): number {
  const { placement, placeFrom, planned, routineAt, stopping } = state;
  // A peer that is stopping or behind makes no plan, so these times would stay in the past.
  if (stopping || isBehind(state)) return Infinity;
  const owedAt = planned.isOwed ? planned.pausedUntil : Infinity;
  return Math.min(nextPlacementWake(placement), placeFrom ?? Infinity, owedAt, routineAt);
}

function wantedIn(state: PeerState): PeerState['wanted'] {
  const { view } = state.fold;
  const slots = wantedSlots(view);
  const asleep = state.sleep.sleepers.size === 0 ? [] : slots.filter(({ app }) => sleepsHere(state, app));
  const awake = asleep.length === 0 ? slots : slots.filter(({ app }) => !sleepsHere(state, app));
  return { view, naps: state.sleep.naps, slots, awake, asleep };
}

function place(work: Work): void {
  const { state, now } = work;
  const peers: PlacementPeer[] = [{ facts: ownFacts(work), verdict: 'alive', verdictAt: 0 }];
  for (const facts of state.facts.values()) {
    const member = state.membership.members.get(facts.peer);
    const lagMs = travelMs(member?.distanceMs ?? 0, 1);
    peers.push({ facts, verdict: member?.verdict ?? 'gone', verdictAt: member?.verdictAt ?? 0, lagMs });
  }
  const { awake, asleep } = state.wanted;
  const wanted =
    state.stopOrders.length === 0
      ? awake
      : awake.map((slot) => ({ ...slot, volumes: underOrders(state, slot.volumes) }));
  const members = state.electorate.peers.length;
  // Without a majority, no lease will come, and the other hosts may be taking the volume over.
  const lacksLease = ({ volumes }: WantedSlot): boolean =>
    volumes.some((mount) => awaitsLease(state, mount, now)) && !isInMinority(state);
  const plan = planPlacement(
    state.placement,
    {
      me: state.self,
      wanted,
      asleep,
      peers,
      members,
      lacksLease,
      onEachRoot: (slot) => onEachRoot(state, slot),
      isAsked: (slot) => isAsked(state.fold.view, slot),
      late: new Set(unprovenStarts(state).flatMap(({ dyno, lateAt }) => (lateAt <= now.mono ? dyno : []))),
      databaseHosts: (slot) => databaseHosts(state.fold.view, slot),
    },
    now,
  );
  state.placement = plan.state;
  if (plan.unplaced.length > 0 || state.unplaced.length > 0) state.unplaced = plan.unplaced;
  for (const action of plan.actions) act(work, action);
  for (const { dyno } of awaitingSlugs(state.dynos)) {
    if (!plan.actions.some((action) => action.tag === 'stop' && action.dyno === dyno))
      onDyno(work, dyno, { tag: 'spared' });
  }
  for (const { lateAt } of unprovenStarts(state))
    if (lateAt > now.mono) state.routineAt = Math.min(state.routineAt, lateAt);
  // A dyno without a process is gone at once, so no exit prompts the plan that starts its successor.
  if (plan.actions.some((action) => action.tag === 'stop' && !state.dynos.has(action.dyno)))
    state.routineAt = now.mono + 1;
}

function isInMinority({ electorate, membership }: PeerState): boolean {
  const down = electorate.peers.filter((peer) => membership.members.get(peer)?.verdict === 'down');
  return 2 * down.length >= electorate.peers.length;
}

function isAsked(view: View, slot: WantedSlot): boolean {
  const app = view.apps.get(slot.app);
  return app !== undefined && asksNewDynos(view, app);
}

/** The local web dynos that are not up yet and have a fallback. `lateAt` is in mono ms. */
function unprovenStarts(state: PeerState): readonly { readonly dyno: DynoId; readonly lateAt: number }[] {
  return changingDynos(state).flatMap(({ dyno, slot, launchedAt }) => {
    const app = slot.type === 'web' ? state.fold.view.apps.get(slot.app) : undefined;
    return app?.current === slot.release && readyFallback(app) !== undefined
      ? { dyno, lateAt: launchedAt.mono + LATE_MS }
      : [];
  });
}
