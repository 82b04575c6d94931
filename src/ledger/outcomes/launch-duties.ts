import { fromValues } from '../../lib/collections/from-values.ts';
import type { AppId, ReleaseId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import type { Duty } from '../duty.ts';
import type { View } from '../view.ts';
import type { Release } from '../releases/release-types.ts';
import { outcomeOf, wantedFormation } from './outcome-of.ts';
import { aftermathOf } from './standing.ts';
import { retriedRelease } from './fallback.ts';

const dutiesOfApps = fromValues((app: App): readonly Duty[] =>
  [app.current, app.heldBack ?? null, app.canary?.release ?? null].flatMap((id) => {
    // A release keeps its duty when it is held back, and gets a new one when its canary is promoted.
    const role = id === app.canary?.release ? 'canary' : 'current';
    const release = id === null ? undefined : app.releases.get(id);
    if (release === undefined || !isLaunching(app, release)) return [];
    return { kind: 'launch', key: `launch/${app.id}/${id}/${role}`, needsDisk: true };
  }),
);

/** One duty per release that should have dynos, and is not live yet or has an open aftermath. */
export function launchDuties(view: View): readonly Duty[] {
  return dutiesOfApps(view.apps);
}

/** Null if the release should have no dynos any more. */
export function releaseOfDuty(
  view: View,
  { key }: Duty,
): { readonly app: App; readonly release: Release } | null {
  const [, appId, id] = key.split('/');
  const app = view.apps.get(appId as AppId);
  const release = app?.releases.get(id as ReleaseId);
  return app !== undefined && release !== undefined && isWanted(app, release) ? { app, release } : null;
}

function isLaunching(app: App, release: Release): boolean {
  const state = outcomeOf(app, release)?.state;
  const isOpen = state === 'pending' || state === 'failed' || (state === 'live' && hasOpenAftermath(release));
  return isOpen && isWanted(app, release);
}

export function hasOpenAftermath(release: Release): boolean {
  const { warning, workers } = aftermathOf(release) ?? {};
  return warning !== undefined || workers !== undefined;
}

function isWanted(app: App, release: Release): boolean {
  return (
    wantedFormation(app, release).length > 0 || (!app.destroyed && retriedRelease(app)?.id === release.id)
  );
}
