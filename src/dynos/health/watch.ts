/*
 * One health check of one dyno, as a pure reducer. `src/peer/dynos/health-part.ts` runs it, and `agent/dynos/health/` probes.
 *
 * - A new dyno is probed at once and then often, so that it is up soon after it is ready. As in Docker, failures count
 *   only after the start period, and only once per interval.
 * - Only counted failures make a dyno unhealthy. Time alone never does, so a stalled agent or runtime stops no dyno.
 * - The next probe is planned when the last one has ended, so probes never overlap.
 */

import type { AppId } from '../../ids.ts';
import type { HealthCheck, Outcome } from '../../ledger/health-checks/check-types.ts';
import type { Reprieve } from './reprieve-types.ts';

/** The pause between a new dyno's probes, as a share of the time that it has waited. */
const PAUSE_SHARE = 0.1;
/** A command costs more than a request. */
const PAUSE_MS_MIN = { http: 25, command: 200, uptime: 0 } as const;
const PAUSE_MS_MAX = 5_000;
/** Failures in a dyno's first moments are normal, and not worth a log line. */
const QUIET_MS = 2_000;
const REPORT_EVERY_MS = 10_000;
const JITTER = 0.1;

/** Times are mono ms. */
export type Watch = {
  readonly check: HealthCheck;
  readonly begunAt: number;
  /** Infinity while a probe runs, and after the check has ended. */
  readonly dueAt: number;
  readonly hasPassed: boolean;
  readonly failures: number;
  /** When the first of these failures came, and whether the latest was a timeout. */
  readonly failingSince: number;
  readonly hasTimedOut: boolean;
  /** How many of the latest failures in a row had no answer. */
  readonly silences: number;
  /** See `reprieve.ts`. Null after a pass. */
  readonly reprieve: Reprieve | null;
  /** How often in a row the check has passed while each of these database servers was down. */
  readonly passesWithout: ReadonlyMap<AppId, number>;
  /** Failures before this time do not count. */
  readonly countsAt: number;
  /** The problem that users see. It changes rarely, because each change goes to all peers. */
  readonly problem: string | null;
  readonly reportsAt: number;
};

export function beginWatch(check: HealthCheck, now: number): Watch {
  return {
    check,
    begunAt: now,
    dueAt: now,
    hasPassed: false,
    failures: 0,
    failingSince: now,
    hasTimedOut: false,
    silences: 0,
    reprieve: null,
    passesWithout: new Map(),
    countsAt: now + check.startPeriodMs + check.intervalMs,
    problem: null,
    reportsAt: now + QUIET_MS,
  };
}

/** @param unit a random number in [0, 1) */
export function stepWatch(watch: Watch, outcome: Outcome, now: number, unit: number): Watch {
  const { check, hasPassed } = watch;
  const nextAt = now + check.intervalMs * (1 + JITTER * unit);
  if (outcome.tag === 'passed') {
    const dueAt = check.isStartOnly === true ? Infinity : nextAt;
    return {
      ...watch,
      dueAt,
      hasPassed: true,
      failures: 0,
      silences: 0,
      reprieve: null,
      countsAt: now,
      problem: null,
    };
  }
  const counts = outcome.tag === 'failed' && now >= watch.countsAt;
  // A dyno may stay unhealthy for days, with a new time in each output.
  const isNews = !isUnhealthy(watch) && (counts || now >= watch.reportsAt);
  return {
    ...watch,
    dueAt: hasPassed || isUnhealthy(watch) ? nextAt : now + startPauseMs(watch, now),
    ...(counts ? { failures: watch.failures + 1, countsAt: now + check.intervalMs } : {}),
    ...(counts && { hasTimedOut: outcome.isTimeout === true }),
    ...(counts && { silences: outcome.hasAnswered === true ? 0 : watch.silences + 1 }),
    ...(counts && watch.failures === 0 && { failingSince: now }),
    ...(isNews ? { problem: outcome.why, reportsAt: now + REPORT_EVERY_MS } : {}),
  };
}

export function isUnhealthy({ failures, check }: Watch): boolean {
  return failures >= check.retries;
}

function startPauseMs({ check, begunAt }: Watch, now: number): number {
  const pauseMs = Math.max(PAUSE_MS_MIN[check.probe.tag], (now - begunAt) * PAUSE_SHARE);
  return Math.min(pauseMs, check.intervalMs, PAUSE_MS_MAX);
}
