import type { App } from '../../apps/app-types.ts';
import { newestReleases } from '../release-history.ts';
import type { View } from '../../view.ts';
import type { Release } from '../release-types.ts';
import { outcomeOf, wantedFormation } from './outcome-of.ts';

/** Older releases are on disk. */
const RELEASES_MAX = 20;

/** Whether Kith asks the app's releases for `/`. An office's safeguard covers its apps at every site. */
export function isChecked({ safeguards }: View, { ordered }: App): boolean {
  return safeguards.has('check-releases') || ordered?.isChecked === true;
}

/** Whether a recent release before this one has answered well. A fix that does not help thus fails too. */
export function mustAnswer(app: App, { number }: Release): boolean {
  return newestReleases(app)
    .take(RELEASES_MAX)
    .some((each) => each.number < number && hasAnswered(each));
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
