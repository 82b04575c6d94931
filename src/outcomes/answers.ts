/* What the status of `/` says about a new dyno. Hosts, the judge of a release and stack patches all ask this. */
import type { App } from '../ledger/apps/app-types.ts';
import type { Release } from '../ledger/releases/release-types.ts';
import { isGoodAnswer, REDIRECT_LOOP, SILENCE } from '../lib/reports/answer-status.ts';
import { fallbackOf, isConfigChange, ownersChanges } from './records/fallback.ts';

/** Programs say this while they warm up or migrate, and so does a proxy in front of them. */
export const NOT_READY: readonly number[] = [SILENCE, 502, 503, 504];
/** An app says this when it has lost its routes or its hostname. It may also mean it, so Kith only tells. */
export const LOST: readonly number[] = [REDIRECT_LOOP, 400, 404, 410, 421];
/** What an app says when its owner has closed it. */
export const CLOSED = 503;

/** Whether the old dyno's answer excuses the new one's error. An old dyno that is not ready excuses nothing worse. */
export function failsToo(oldStatus: number, newStatus: number): boolean {
  return !isGoodAnswer(oldStatus) && (!NOT_READY.includes(oldStatus) || NOT_READY.includes(newStatus));
}

/** Whether `CLOSED` is the owner's order. In a rollout to sites, nobody is there to see that a var was wrong. */
export function mayBeClosed(app: App, release: Release): boolean {
  const fallback = fallbackOf(app, release);
  return (
    fallback !== undefined &&
    app.ordered === undefined &&
    (isConfigChange(release, fallback) ||
      (release.cause === 'config' && ownersChanges(app, release, fallback).length > 0))
  );
}
