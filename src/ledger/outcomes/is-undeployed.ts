import type { App } from '../apps/app-types.ts';
import type { Release } from '../releases/release-types.ts';
import { hasErrors } from './has-errors.ts';
import { outcomeOf } from './outcome-of.ts';
import { holdOf, standingOf } from './standing.ts';

/**
 * Whether a release has yet to take over from the last live one. Its deploy succeeds only once
 * this is false. An app that has never been live is exempt, because people add its database after the first push.
 */
export function isUndeployed(app: App, release: Release): boolean {
  const outcome = release.fallback === undefined ? null : outcomeOf(app, release);
  if (outcome === null || outcome.state === 'live' || outcome.state === 'idle') return false;
  // With these failures, Kith may let the release serve.
  if (outcome.cause === 'unplaced' || hasErrors(outcome) || holdOf(release)?.isTolerated === true)
    return holdOf(release) !== undefined && standingOf(release) !== 'proven';
  return true;
}

/** Whether a release answers with errors, but counts as deployed. Scripts rely on that while it gets the visitors. */
export function servesWithErrors(app: App, release: Release): boolean {
  return hasErrors(outcomeOf(app, release)) && !isUndeployed(app, release);
}
