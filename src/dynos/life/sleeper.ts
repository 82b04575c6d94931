import type { Verdict } from '../../facts.ts';
import type { Now } from '../../step.ts';
import { isAsleep, laterNap, type Nap, type NapFact } from '../../lib/reports/nap.ts';
import { isLost } from '../../lib/reports/reported-sleep.ts';

// An app sleeps on through a power cut. But a host that was off when it fell asleep starts it, if that host boots and
// reaches no peer that knows. After an outage, an app may stay awake for one more idle period.

/** When a split heals, the side that slept reports the others as down. They need a moment to refute that. */
const REFUTE_MS = 3_000;

/** What one peer knows about an app that may sleep. Times are mono ms. */
export type Sleeper = {
  readonly nap: Nap;
  readonly afterMs: number;
  /** The app's revision in this peer's ledger. */
  readonly revision: number;
  /** The last request at this peer's router. */
  readonly usedAt: number;
  /** The app's last change, or this agent's start. */
  readonly changedAt: number;
  readonly wokeAt: number;
};

/** Another peer's report on the app, if it has made one. */
export type Witness = {
  readonly fact: NapFact | undefined;
  readonly verdict: Verdict;
  readonly verdictAt: number;
};

export type Surroundings = {
  readonly witnesses: readonly Witness[];
  /** False while a dyno is starting, crashing or unplaced. Sleep would hide that fault. */
  readonly isSettled: boolean;
};

export type SleeperStep = { readonly sleeper: Sleeper; readonly fact: NapFact; readonly dueAt: number };

/** Applies the rules at the top of `src/lib/reports/nap.ts`. */
export function stepSleeper(before: Sleeper, around: Surroundings, now: Now): SleeperStep {
  const { afterMs, revision, usedAt, changedAt } = before;
  const { witnesses, isSettled } = around;
  const next = ({ turn }: Nap): Nap => ({ turn: turn + 1, revision, since: now.wall });
  const isUsed = now.mono < usedAt + afterMs;
  const heard = witnesses.flatMap(({ fact }) => fact ?? []).reduce<Nap>(laterNap, before.nap);
  const mustWake = isAsleep(heard) && (isUsed || revision > heard.revision);
  const disputedUntil = isAsleep(heard) ? Math.max(...witnesses.map(disputesUntil)) : -Infinity;
  const nap = mustWake ? next(heard) : now.mono < disputedUntil ? before.nap : heard;
  const wokeAt = isAsleep(before.nap) && !isAsleep(nap) ? now.mono : before.wokeAt;
  const quietAt = Math.max(usedAt, changedAt, wokeAt, ...witnesses.map(lostUseAt)) + afterMs;
  const isQuiet = isAsleep(nap) || (isSettled && now.mono >= quietAt);
  const fallsAsleep = !isAsleep(nap) && isQuiet && witnesses.every((each) => agrees(each, nap));
  const sleeper = { ...before, wokeAt, nap: fallsAsleep ? next(nap) : nap };
  return {
    sleeper,
    fact: { ...sleeper.nap, isUsed, isQuiet },
    dueAt: Math.min(...[usedAt + afterMs, quietAt, disputedUntil].filter((at) => at > now.mono)),
  };
}

/** Until when this peer is expected to end a sleep as soon as it hears of it. Stopping the dynos would be pointless. */
function disputesUntil({ fact, verdict, verdictAt }: Witness): number {
  if (fact?.isUsed !== true) return -Infinity;
  return verdict === 'alive' ? Infinity : verdictAt + REFUTE_MS;
}

/** A lost peer may have had requests until its end. */
function lostUseAt({ fact, verdict, verdictAt }: Witness): number {
  return isLost(verdict) && fact?.isUsed === true ? verdictAt : -Infinity;
}

/** The router of a restarting or unreachable peer may be serving requests that nobody reports. */
function agrees({ fact, verdict }: Witness, { turn }: Nap): boolean {
  return isLost(verdict) || (verdict === 'alive' && fact?.turn === turn && fact.isQuiet);
}
