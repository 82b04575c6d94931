/* What the status of `/` says about a new dyno. Hosts, the judge of a release and stack patches all ask this. */
import type { App } from '../ledger/apps/app-types.ts';
import type { Release } from '../ledger/releases/release-types.ts';
import { isGoodAnswer, REDIRECT_LOOP, SILENCE } from '../lib/reports/answer-status.ts';
import { endangersData, fallbackOf, isConfigChange, ownersChanges } from '../ledger/outcomes/fallback.ts';
import { outcomeOf } from '../ledger/outcomes/outcome-of.ts';
import { newestReleases } from '../ledger/releases/release-history.ts';

/** Older releases are on disk. */
const RELEASES_MAX = 20;

/** Programs say this while they warm up or migrate, and so does a proxy in front of them. */
export const NOT_READY: readonly number[] = [SILENCE, 502, 503, 504];
/** An app says this when it has lost its routes or its hostname. It may also mean it, so Kith only tells. */
export const LOST: readonly number[] = [REDIRECT_LOOP, 400, 403, 404, 410, 421];
/** What an app says when its owner has closed it. */
export const CLOSED = 503;

/** Whether the old dyno's answer excuses the new one's error. An old dyno that is not ready excuses nothing worse. */
export function failsToo(oldStatus: number, newStatus: number): boolean {
  return !isGoodAnswer(oldStatus) && (!NOT_READY.includes(oldStatus) || NOT_READY.includes(newStatus));
}

/** Whether `CLOSED` is the owner's order. In a rollout to sites, nobody is there to see that a var was wrong. */
export function mayBeClosed(app: App, release: Release): boolean {
  const fallback = fallbackOf(app, release);
  return fallback !== undefined && app.ordered === undefined && isConfigChange(release, fallback);
}

/**
 * Whether a var was set while new code was on its way. Either may be the cause of `CLOSED`, so such a release gets no
 * time to warm up. Once it is held back, the var reaches the old code, and a test dyno shows whether the new code works.
 */
export function mayHideOrder(app: App, release: Release): boolean {
  const fallback = fallbackOf(app, release);
  if (fallback === undefined || app.ordered !== undefined || release.cause !== 'config') return false;
  return !endangersData(app, fallback) && ownersChanges(app, release, fallback).length > 0;
}

/**
 * Whether the old dyno's errors can excuse those of the release. They cannot if the fallback brought them, so a fix
 * that does not help fails too. Nor can they for code that has failed for errors, or closing the app would let it in.
 */
export function mayBeExcused(app: App, release: Release): boolean {
  const fallback = fallbackOf(app, release);
  if (fallback === undefined || outcomeOf(app, fallback)?.cause === 'errors') return false;
  return !hasFailedForErrors(app, release);
}

/** Whether the release's code has been held back for its errors, and has not been live since. */
export function hasFailedForErrors(app: App, release: Release): boolean {
  const fallback = fallbackOf(app, release);
  if (fallback === undefined || isConfigChange(release, fallback)) return false;
  for (const each of newestReleases(app).take(RELEASES_MAX)) {
    if (each.number <= (fallback.standsIn ?? fallback.number)) break;
    if (isConfigChange(each, release) && outcomeOf(app, each)?.cause === 'errors') return true;
  }
  return false;
}
