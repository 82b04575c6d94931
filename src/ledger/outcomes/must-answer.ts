import type { App } from '../apps/app-types.ts';
import { newestReleases } from '../releases/release-history.ts';
import type { View } from '../view.ts';
import type { Release } from '../releases/release-types.ts';
import { outcomeOf, wantedFormation } from './outcome-of.ts';
import { fallbackOf, readyFallback } from './fallback.ts';
import { currentRelease } from '../releases/current-release.ts';

/** Older releases are on disk. */
const RELEASES_MAX = 20;

/** Whether Kith asks the app's releases for `/`. An office's setting covers its apps at every site. */
export function isChecked({ settings }: View, { ordered }: App): boolean {
  return settings.has('check-releases') || ordered?.isChecked === true;
}

/** Whether the fallback or a recent release before this one has answered well. The old dyno's answer from now overrules it. */
export function mustAnswer(app: App, release: Release): boolean {
  const fallback = fallbackOf(app, release);
  if (fallback !== undefined && hasAnswered(fallback)) return true;
  return newestReleases(app)
    .take(RELEASES_MAX)
    .some((each) => each.number < release.number && hasAnswered(each));
}

/** Whether errors keep visitors away from the release. That helps only if its fallback has none. */
export function isHeldForErrors(view: View, app: App, release: Release): boolean {
  if (!isChecked(view, app)) return false;
  const fallback = fallbackOf(app, release);
  return fallback !== undefined && outcomeOf(app, fallback)?.cause !== 'errors' && mustAnswer(app, release);
}

/** Whether the app's new web dynos must answer well before they get visitors. */
export function asksNewDynos(view: View, app: App): boolean {
  const release = readyFallback(app) && currentRelease(app);
  return release !== undefined && !app.maintenance && isHeldForErrors(view, app, release);
}

export function hasAnswered({ launches = [] }: Release): boolean {
  return launches.some((launch) => launch.hasAnswered === true);
}

/** Whether a pending release may still fail for its answers, even if its dynos stay up. */
export function awaitsAnswer(app: App, release: Release): boolean {
  return outcomeOf(app, release)?.state === 'pending' && servesWeb(app, release) && mustAnswer(app, release);
}

export function servesWeb(app: App, release: Release): boolean {
  return wantedFormation(app, release).some(({ type }) => type === 'web');
}
