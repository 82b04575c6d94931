import type { DynoId } from '../../ids.ts';
import { chooseTarget, preferNear, type Draw } from './choose.ts';
import { shareOf } from './client-of.ts';
import type { HCode } from '../../lib/reports/router-codes.ts';
import type { RouteApp, RouteTarget } from './table.ts';
import type { RequestPolicy } from './request-policy.ts';

/** Router state that is not in the route table, for one kind of request (ordinary or upgrade). */
export type RouterView = {
  /** Counts only requests of this kind. */
  readonly inFlight: (target: RouteTarget) => number;
  /** Whether the target recently refused a connection, timed out or disappeared. */
  readonly isEjected: (target: RouteTarget) => boolean;
  /** See `ResponseTime`. */
  readonly recentMs: (target: RouteTarget) => number;
  /** Limit per dyno. */
  readonly inFlightMax: number;
  /**
   * Whether requests wait for capacity. Upgrades do not: they can last for days, so capacity is unlikely to free up
   * soon.
   */
  readonly isBrief: boolean;
};

/** Retry state of one request. */
export type RequestProgress = {
  /** Connections tried so far. */
  readonly attempts: number;
  readonly attemptsMax: number;
  /** Dynos that received this request and closed without responding. They are not retried. */
  readonly avoid: ReadonlySet<DynoId>;
  /** How the last attempt failed. */
  readonly lastCode: HCode | null;
  /** Requests of the same client and kind that the app is serving. */
  readonly ofClient: number;
  /** The hold timeout has expired. */
  readonly isOverdue: boolean;
  readonly policy?: RequestPolicy | null;
};

/** Behind this many requests, waiting for a near dyno probably takes longer than the way to a far one. */
const NEAR_IN_FLIGHT_MAX = 32;

export const NO_DYNOS: ReadonlySet<DynoId> = new Set();

export type Decision =
  | { readonly tag: 'try'; readonly target: RouteTarget }
  /** Decide again when the table, an ejection or the load changes. */
  | { readonly tag: 'hold' }
  /** Decide again when another request from this client finishes. */
  | { readonly tag: 'queue' }
  | { readonly tag: 'fail'; readonly code: HCode };

/** Decides what to do next with a request for `app`. */
export function decide(app: RouteApp, view: RouterView, progress: RequestProgress, draw: Draw): Decision {
  if (app.maintenance) return fail('H80');
  if (app.blank) return fail('H81');
  if (progress.attempts >= progress.attemptsMax) return fail(progress.lastCode ?? 'H99');
  if (app.up.length === 0) return decideWithoutDynos(app, progress);
  if (progress.policy?.waitsForStable(app) && !progress.isOverdue) return { tag: 'hold' };
  const isGreedy = progress.ofClient >= shareOf(view.inFlightMax) * app.up.length;
  const free = isGreedy ? [] : freeOf(app.up, view, progress.avoid);
  const preferred = progress.policy?.prefer(free) ?? free;
  const near = preferNear(preferred, view.inFlight, view.isBrief ? NEAR_IN_FLIGHT_MAX : Infinity);
  const target = chooseTarget(near, view.inFlight, draw, view.recentMs);
  return target === null ? decideWithoutRoom(app, view, progress, isGreedy) : { tag: 'try', target };
}

/** Usually all targets are free, and the list is not copied. */
function freeOf(
  up: readonly RouteTarget[],
  view: RouterView,
  avoid: ReadonlySet<DynoId>,
): readonly RouteTarget[] {
  const isFree = (target: RouteTarget): boolean =>
    !avoid.has(target.dyno) && !view.isEjected(target) && view.inFlight(target) < view.inFlightMax;
  return up.every(isFree) ? up : up.filter(isFree);
}

function decideWithoutRoom(
  app: RouteApp,
  view: RouterView,
  progress: RequestProgress,
  isGreedy: boolean,
): Decision {
  const willing = app.up.filter((target) => !progress.avoid.has(target.dyno));
  if (willing.length === 0) return fail(progress.lastCode ?? 'H13');
  const isAnySound = willing.some((target) => !view.isEjected(target));
  if (isAnySound && (progress.isOverdue || !view.isBrief)) return fail('H11');
  if (progress.isOverdue) return fail(progress.lastCode ?? 'H34');
  return { tag: isGreedy ? 'queue' : 'hold' };
}

/**
 * With no dyno up, fail immediately if the app has crashed or is scaled to zero. Otherwise hold the request: a dyno is
 * booting, or another peer is taking over from a dead one.
 */
function decideWithoutDynos(app: RouteApp, progress: RequestProgress): Decision {
  if (app.webQuantity === 0 && !app.starting) return fail('H14');
  if (app.crashed && !app.starting) return fail('H10');
  return progress.isOverdue ? fail('H20') : { tag: 'hold' };
}

function fail(code: HCode): Decision {
  return { tag: 'fail', code };
}
