/*
 * Decides which of a host's dynos may launch. `agent/peer/start-turns.ts` runs this reducer.
 *
 * - A launched dyno holds a turn while it uses or waits for the CPU or the disk. An ordinary start needs a free turn.
 * - Databases, wakes and takeovers have a lane each. They wait only for the first seconds of starts in the same lane.
 * - Nobody knows whether a start is quick before it has run. So after a short wait, one dyno of each process type passes
 *   the slow starts.
 */
import type { DynoId } from '../../ids.ts';
import { needsLease } from '../../lib/limits/needs-lease.ts';
import { DELAY_MS_MAX, type StartDelay } from '../../lib/limits/start-delay.ts';
import { assertNever, type Step } from '../../step.ts';
import { recovers } from '../../lib/databases/recovers.ts';
import type { DynoEffect, DynoEvent } from '../life/types.ts';
import type { WantedSlot } from '../placement/types.ts';
import { effortBetween, type Effort, type EffortSample } from './effort.ts';

/** A start counts as slow after this time. It is also the whole turn of a dyno that cannot be measured. */
const QUICK_MS = 5_000;
const PASS_AFTER_MS = 20_000;
/** A worker, or a container without a boot timeout, may stay busy for ever. */
const TURN_MS_MAX = 120_000;
/** A shorter wait is not worth a log line. */
const QUIET_MS = 2_000;
const LOOK_MS = { worker: 200, usual: 1_000, late: 5_000 } as const;

export type Lane = 'database' | 'wake' | 'takeover' | 'ordinary';

type Start = {
  readonly dyno: DynoId;
  readonly slot: WantedSlot;
  readonly lane: Lane;
  /** `open`: it listens, or needs no port. Only a worker is kept once it is `up`, because it may still be loading. */
  readonly stage: 'waiting' | 'launching' | 'running' | 'open' | 'up';
  /** When the wait began, and later when the turn did, in mono ms. */
  readonly since: number;
  readonly isBusy: boolean;
  readonly delay: StartDelay | null;
  readonly sample: EffortSample | null;
};

export type Turns = {
  readonly cores: number;
  readonly waiting: readonly Start[];
  readonly launched: readonly Start[];
  readonly lookedAt: number;
};

export type TurnEvent =
  | { readonly tag: 'ask'; readonly dyno: DynoId; readonly slot: WantedSlot; readonly lane: Lane }
  /** Also for a dyno that has not asked, such as an adopted one. */
  | { readonly tag: 'started'; readonly dyno: DynoId; readonly slot: WantedSlot }
  | { readonly tag: 'listening' | 'up' | 'ended'; readonly dyno: DynoId }
  | {
      readonly tag: 'look';
      readonly samples: ReadonlyMap<DynoId, EffortSample>;
      readonly isDiskBusy: boolean;
    };

export type TurnEffect = { readonly dyno: DynoId } & (
  | { readonly tag: 'launch' }
  | (DynoEvent & { tag: 'delayed' })
);

type TurnStep = Step<Turns, TurnEffect>;

export function createTurns(cores: number): Turns {
  return { cores, waiting: [], launched: [], lookedAt: -Infinity };
}

export function startsAtOnce(cores: number): number {
  return Math.max(4, 2 * cores);
}

export function laneOf(slot: WantedSlot, { isAwaited, isTakeover }: DynoEffect & { tag: 'fetchSlug' }): Lane {
  if (isAwaited === true) return 'wake';
  if (slot.isSeat === true || recovers(slot)) return 'database';
  return isTakeover === true ? 'takeover' : 'ordinary';
}

export function stepTurns(turns: Turns, event: TurnEvent, now: number): TurnStep {
  const isIdle = turns.waiting.length + turns.launched.length === 0;
  const noted = note(isIdle ? { ...turns, lookedAt: now } : turns, event, now);
  const { state, effects } = admit(noted.state, now);
  return { state, effects: [...noted.effects, ...effects] };
}

/** When the next `look` is due, in mono ms. Infinity while nothing starts. */
export function nextLookAt({ waiting, launched, lookedAt }: Turns): number {
  const times = launched.map((start) => {
    if (waiting.length === 0 || lookedAt - start.since >= QUICK_MS)
      return lookedAt + (lookedAt - start.since < TURN_MS_MAX ? LOOK_MS.usual : LOOK_MS.late);
    // Only a look can tell that a worker has finished loading.
    const pauseMs = !start.slot.listens && start.isBusy ? LOOK_MS.worker : LOOK_MS.usual;
    return Math.min(lookedAt + pauseMs, start.since + QUICK_MS);
  });
  return Math.min(...times);
}

function note(turns: Turns, event: TurnEvent, now: number): TurnStep {
  if (event.tag === 'look') return look(turns, event, now);
  const { dyno } = event;
  const fresh = { dyno, since: now, isBusy: true, delay: null, sample: null };
  const known = turns.launched.find((start) => start.dyno === dyno);
  const others = turns.launched.filter((start) => start !== known);
  const change = (changes: Partial<Turns>): TurnStep => ({ state: { ...turns, ...changes }, effects: [] });
  switch (event.tag) {
    case 'ask': {
      const { slot, lane } = event;
      // These may wait long for a lease or an order, so they take a turn only once they run.
      if (needsLease(slot) || slot.isSeat === true)
        return { state: turns, effects: [{ tag: 'launch', dyno }] };
      return change({ waiting: [...turns.waiting, { ...fresh, slot, lane, stage: 'waiting' }] });
    }
    case 'started': {
      const start = known ?? ({ ...fresh, slot: event.slot, lane: 'ordinary' } as const);
      return change({ launched: [...others, { ...start, stage: event.slot.listens ? 'running' : 'open' }] });
    }
    case 'listening':
      return change(known?.stage === 'running' ? { launched: [...others, { ...known, stage: 'open' }] } : {});
    case 'up': {
      const mayBeLoading = known?.isBusy === true && !known.slot.listens && known.slot.checks === undefined;
      return change({ launched: mayBeLoading ? [...others, { ...known, stage: 'up' }] : others });
    }
    case 'ended':
      return change({ launched: others, waiting: turns.waiting.filter((start) => start.dyno !== dyno) });
    default:
      return assertNever(event);
  }
}

function look(turns: Turns, { samples, isDiskBusy }: TurnEvent & { tag: 'look' }, now: number): TurnStep {
  const effects: TurnEffect[] = [];
  const waiting = turns.waiting.map((start): Start => {
    if (start.delay !== null || now - start.since < QUIET_MS) return start;
    effects.push({ tag: 'delayed', dyno: start.dyno, delay: 'turn', ms: 0 });
    return { ...start, delay: 'turn' };
  });
  const launched = turns.launched.flatMap((start): readonly Start[] => {
    const { dyno, slot, stage, since } = start;
    // A start that never ends must not keep an idle host measuring.
    const isOver = now - since >= (stage === 'up' ? TURN_MS_MAX : 2 * DELAY_MS_MAX);
    const sample = isOver ? null : (samples.get(dyno) ?? null);
    const { isBusy, delay, delayedMs } =
      sample === null
        ? guessEffort(turns, start, isDiskBusy, now)
        : effortBetween(start.sample, sample, Math.min(turns.cores, slot.container?.cpus ?? Infinity));
    if (stage !== 'up' && (delay ?? start.delay) !== null)
      effects.push({ tag: 'delayed', dyno, delay, ms: delayedMs });
    return isOver || (stage === 'up' && !isBusy) ? [] : [{ ...start, isBusy, delay, sample }];
  });
  return { state: { ...turns, waiting, launched, lookedAt: now }, effects };
}

/** While the runtime makes its container, a dyno has no process to measure. If that takes long, the host's load decides. */
function guessEffort({ launched, lookedAt }: Turns, start: Start, isDiskBusy: boolean, now: number): Effort {
  if (start.stage !== 'launching' || isFresh(start, now))
    return { isBusy: isFresh(start, now), delay: null, delayedMs: 0 };
  const delayedMs = Math.round(now - Math.max(lookedAt, start.since));
  if (isDiskBusy) return { isBusy: true, delay: 'disk', delayedMs };
  return launched.some(({ sample, delay }) => sample !== null && delay === 'cpu')
    ? { isBusy: true, delay: 'cpu', delayedMs }
    : { isBusy: true, delay: null, delayedMs: 0 };
}

function admit(turns: Turns, now: number): TurnStep {
  const atOnce = startsAtOnce(turns.cores);
  const holders = turns.launched.filter(({ isBusy, since }) => isBusy && now - since < TURN_MS_MAX);
  const fresh = holders.filter((start) => isFresh(start, now));
  const admitted = new Map<DynoId, Start>();
  const admitIf = (mayLaunch: (start: Start) => boolean): void => {
    for (const start of turns.waiting) {
      if (admitted.has(start.dyno) || !mayLaunch(start)) continue;
      const launched: Start = { ...start, stage: 'launching', since: now, delay: null };
      admitted.set(start.dyno, launched);
      holders.push(launched);
      fresh.push(launched);
    }
  };
  const isFirst = ({ slot: { app, type } }: Start): boolean =>
    !holders.some(({ slot }) => slot.app === app && slot.type === type);
  const isOverdue = ({ since }: Start): boolean => now - since >= PASS_AFTER_MS;
  const areFewNew = (): boolean => holders.filter(({ since }) => now - since < QUICK_MS).length < atOnce;
  admitIf(({ lane }) => lane !== 'ordinary' && fresh.filter((each) => each.lane === lane).length < atOnce);
  admitIf((start) => (holders.length < atOnce || (isOverdue(start) && areFewNew())) && isFirst(start));
  admitIf(() => holders.length < atOnce);
  const waiting = turns.waiting.filter(({ dyno }) => !admitted.has(dyno));
  return {
    state: { ...turns, waiting, launched: [...turns.launched, ...admitted.values()] },
    effects: [...admitted.keys()].map((dyno) => ({ tag: 'launch', dyno })),
  };
}

function isFresh({ stage, since }: Start, now: number): boolean {
  return (stage === 'launching' || stage === 'running') && now - since < QUICK_MS;
}
