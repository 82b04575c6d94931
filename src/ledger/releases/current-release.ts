import type { App } from '../apps/app-types.ts';
import type { Release, SlugRef } from './release-types.ts';

type Released = Pick<App, 'current' | 'releases'>;

export function currentRelease({ current, releases }: Released): Release | undefined {
  return current === null ? undefined : releases.get(current);
}

/** Null until the app has code. */
export function currentSlug(app: Released): SlugRef | null {
  return currentRelease(app)?.slug ?? null;
}
