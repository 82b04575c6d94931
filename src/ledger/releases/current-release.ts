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

/** The release that was asked for last, whether it serves or is held back. */
export function intendedRelease({ current, heldBack, releases }: App): Release | undefined {
  return currentRelease({ current: heldBack ?? current, releases });
}
