import type { App } from '../apps/app-types.ts';
import { canaryRelease } from '../traffic/canary-dynos.ts';
import { currentRelease } from './current-release.ts';
import { readyFallback, retriedRelease } from '../outcomes/fallback.ts';
import { barredTypes, releaseOfType } from '../outcomes/resumed.ts';
import type { Release } from './release-types.ts';

/** The releases whose dynos a host may have to start now, beginning with the current one. */
export function releasesInUse(app: App): readonly Release[] {
  const current = currentRelease(app);
  const resumed = current ? barredTypes(app, current).map((type) => releaseOfType(app, type)) : [];
  return [current, canaryRelease(app), readyFallback(app), retriedRelease(app), resumed.find(Boolean)].filter(
    (release) => release !== undefined,
  );
}
