/*
 * When a running dyno keeps serving although it answers its check with errors. If the cause lies outside the dyno, its
 * successor would never pass, and pages that work would fail too.
 *
 * - The cause counts as outside while no other dyno of the type passes.
 *   A lone dyno has only the state of its database to go by.
 * - Dynos begin and cease to fail at different times, and other hosts' news is an interval old. So a restart waits until
 *   the dyno has failed for a while without such an excuse.
 * - A restart may be the cure after all, as for a connection that the app never opens again. One dyno therefore gets a
 *   successor from time to time. If that passes, the others have lost their excuse.
 */
import type { AppId } from '../../ids.ts';
import type { Reprieve } from './reprieve-types.ts';
import type { Watch } from './watch.ts';

/** How much later than one dyno another may begin to fail, or to pass. Apps reconnect with a back-off. */
const SPREAD_MS = { failing: 10_000, recovering: 30_000 } as const;
const RENEW_MS = { first: 3 * 60_000, max: 15 * 60_000 } as const;
/** An app may cache its check's result, or may not have noticed an outage yet. */
const UNNEEDED_MS = 60_000;

export type Surroundings = {
  /** The type has other dynos, whose failure would excuse this one. */
  readonly hasOthers: boolean;
  readonly doesOtherPass: boolean;
  readonly database: 'none' | 'up' | 'down';
};

/** Call after each pass, with the database servers that are down. */
export function afterPass(watch: Watch, down: readonly AppId[]): Watch {
  return { ...watch, passesWithout: new Map(down.map((id) => [id, (watch.passesWithout.get(id) ?? 0) + 1])) };
}

/** A server that the check has long done without, such as one that its owner has retired, would excuse it for ever. */
export function mayNeed({ check, passesWithout }: Watch, server: AppId): boolean {
  return ((passesWithout.get(server) ?? 0) - 1) * check.intervalMs < UNNEEDED_MS;
}

/** Call after each failure. Null lets the dyno restart. */
export function nextReprieve(
  { check, reprieve, failingSince, silences }: Watch,
  { hasOthers, doesOtherPass, database }: Surroundings,
  now: number,
): Reprieve | null {
  if (silences >= check.retries || (!hasOthers && database === 'none')) return null;
  const newsMs = 1.1 * check.intervalMs + check.timeoutMs;
  const recoveredAt = now + newsMs + SPREAD_MS.recovering;
  if (!doesOtherPass && database === 'down')
    return { excuse: 'database', endsAt: recoveredAt, renewsAt: recoveredAt };
  const renewsAt = reprieve?.renewsAt ?? failingSince + RENEW_MS.first;
  if (!doesOtherPass && hasOthers) return { excuse: 'shared', endsAt: recoveredAt, renewsAt };
  const waitMs = (hasOthers ? newsMs : 0) + SPREAD_MS[database === 'down' ? 'recovering' : 'failing'];
  const endsAt = reprieve?.endsAt ?? failingSince + waitMs;
  return now < endsAt ? { excuse: null, endsAt, renewsAt } : null;
}

/** Call when the dyno gets a successor. The pauses grow with the outage. */
export function afterRenewal(watch: Watch, now: number): Watch {
  const pauseMs = Math.min(Math.max(now - watch.failingSince, RENEW_MS.first), RENEW_MS.max);
  return { ...watch, reprieve: watch.reprieve && { ...watch.reprieve, renewsAt: now + pauseMs } };
}
