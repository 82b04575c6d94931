import { parseSlotKey, type AppId } from '../../ids.ts';
import { revisionOf, sleepsAfterMs } from '../../ledger/apps/autosleep.ts';
import { verdictAt, verdictOf } from '../../hosts/membership/membership.ts';
import { isAsleep, NEVER_SLEPT, type Naps } from '../../lib/reports/nap.ts';
import { stepSleeper, type Sleeper, type Surroundings } from '../../dynos/life/sleeper.ts';
import { changingDynos } from './busy-dynos.ts';
import type { PeerState, SleepState } from '../state.ts';
import { isMadeFrom, type Work } from '../work.ts';
import { valuesWhere } from '../../lib/collections/from-values.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { isTestDyno } from '../../lib/names/test-dyno.ts';
import { readyFallback } from '../../ledger/outcomes/fallback.ts';

/** A dyno that starts this soon after a wake belongs to it. */
const WAKING_MS = 10_000;

const appsThatSleep = valuesWhere((app: App) => sleepsAfterMs(app) !== null);

export function createSleep(naps: Naps): SleepState {
  return { sleepers: new Map(), view: null, naps, facts: {}, from: [], inputs: [], dueAt: Infinity };
}

export function sleepsHere({ sleep }: PeerState, app: AppId): boolean {
  return isAsleep(sleep.naps[app]);
}

export function isWaking({ state, now }: Work, app: AppId): boolean {
  return now.mono < (state.sleep.sleepers.get(app)?.wokeAt ?? -Infinity) + WAKING_MS;
}

export function onActivity({ state, now }: Work, apps: readonly AppId[]): void {
  // A router's report can arrive after the last app has turned sleep off. Nothing would clear the timer then.
  if (state.sleep.sleepers.size === 0) return;
  const sleepers = new Map(state.sleep.sleepers);
  for (const app of apps) {
    const sleeper = sleepers.get(app);
    if (sleeper !== undefined) sleepers.set(app, { ...sleeper, usedAt: now.mono });
  }
  state.sleep = { ...state.sleep, sleepers, dueAt: now.mono };
}

/** Decides which apps sleep. Placement then stops or starts their dynos. */
export function tendSleep(work: Work): void {
  const { state, now } = work;
  const { sleep } = state;
  const { view } = state.fold;
  if (view === sleep.view && sleep.sleepers.size === 0) return;
  const from = [view, state.facts, state.verdictChanges, state.dynos, state.unplaced];
  if (now.mono < sleep.dueAt && isMadeFrom(sleep.from, from)) return;
  const unsettled = unsettledApps(state);
  const inputs = [
    view,
    state.verdictChanges,
    state.placeFrom,
    [...unsettled].filter((app) => sleep.sleepers.has(app) || view !== sleep.view).join(),
    ...state.facts.values().map((facts) => facts.sleep),
  ];
  state.sleep = { ...sleep, from, inputs };
  if (now.mono >= sleep.dueAt || !isMadeFrom(sleep.inputs, inputs)) stepSleepers(work, unsettled);
}

/** Apps with a local dyno that is not up, or a slot that is unplaced. */
function unsettledApps(state: PeerState): ReadonlySet<AppId> {
  return new Set([
    ...changingDynos(state).flatMap(({ slot }) => (isTestDyno(slot) ? [] : slot.app)),
    ...state.unplaced.map(({ slot }) => parseSlotKey(slot).app),
  ]);
}

function stepSleepers(work: Work, unsettled: ReadonlySet<AppId>): void {
  const { state, now } = work;
  const { sleep } = state;
  const { view } = state.fold;
  const steps = [...(view === sleep.view ? sleep.sleepers : sleepersInView(work))].map(([app, sleeper]) => ({
    app,
    ...stepSleeper(sleeper, surroundingsOf(state, app, !unsettled.has(app)), now),
  }));
  state.sleep = {
    ...sleep,
    view,
    sleepers: new Map(steps.map(({ app, sleeper }) => [app, sleeper])),
    naps: reuse(
      sleep.naps,
      steps.map(({ app, sleeper }) => [app, sleeper.nap]),
    ),
    facts: reuse(
      sleep.facts,
      steps.map(({ app, fact }) => [app, fact]),
    ),
    dueAt: Math.min(...steps.map(({ dueAt }) => dueAt)),
  };
  if (state.sleep.naps === sleep.naps) return;
  work.effects.push({ tag: 'saveNaps', naps: state.sleep.naps });
  work.replan = true;
  // A request may be waiting for another peer to start the dyno.
  state.publishAt = now.mono;
}

function sleepersInView({ state, now }: Work): ReadonlyMap<AppId, Sleeper> {
  const sleepers = new Map<AppId, Sleeper>();
  for (const app of appsThatSleep(state.fold.view.apps)) {
    const afterMs = sleepsAfterMs(app);
    if (afterMs === null) continue;
    const before = state.sleep.sleepers.get(app.id);
    const revision = revisionOf(app);
    sleepers.set(app.id, {
      nap: state.sleep.naps[app.id] ?? NEVER_SLEPT,
      afterMs,
      revision,
      usedAt: before?.usedAt ?? -Infinity,
      wokeAt: before?.wokeAt ?? -Infinity,
      changedAt: before?.revision === revision ? before.changedAt : now.mono,
    });
  }
  return sleepers;
}

function surroundingsOf(state: PeerState, app: AppId, isSettled: boolean): Surroundings {
  const witnesses = [...state.facts.values()].map((facts) => ({
    fact: facts.sleep?.[app],
    verdict: verdictOf(state.membership, facts.peer),
    verdictAt: verdictAt(state.membership, facts.peer),
  }));
  return {
    witnesses,
    isSettled: isSettled && state.placeFrom === null && !isBeingJudged(state.fold.view.apps.get(app)),
  };
}

/** Sleeping dynos count as up, so a release that sleeps before its outcome would lose its fallback unproven. */
function isBeingJudged(app: App | undefined): boolean {
  return app !== undefined && readyFallback(app) !== undefined;
}

/** Keeps the old record, and each old entry, if the new one is equal, so that a change shows by reference. */
function reuse<T extends object>(
  before: Readonly<Record<string, T>>,
  entries: readonly (readonly [AppId, T])[],
): Readonly<Record<string, T>> {
  const kept = entries.map(([app, next]): [AppId, T] => {
    const old = before[app];
    const isEqual =
      old !== undefined && (Object.keys(next) as (keyof T)[]).every((key) => old[key] === next[key]);
    return [app, isEqual ? old : next];
  });
  const isSame =
    kept.length === Object.keys(before).length && kept.every(([app, each]) => each === before[app]);
  return isSame ? before : Object.fromEntries(kept);
}
