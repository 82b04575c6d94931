/*
 * The last live release serves until a newer one is live. It is that release's *fallback*.
 *
 * 1. A new release is current at once. While it is unproven, each web slot keeps a dyno of the fallback ready, or starts
 *    one at the first trouble (`src/dynos/placement/renew-unproven.ts`). Routers choose between the two
 *    (`src/outcomes/serving-dynos.ts`). Neither needs an op.
 * 2. If the release fails, the op of its outcome also holds it back (`src/outcomes/rule.ts`). The fold then
 *    makes the fallback `current`, so every later start of any process type uses it.
 * 3. One test dyno without visitors keeps trying the failed release. Once that stays up, step 1 begins again.
 *
 * Invariant: the fallback never becomes current on files that other code may have opened since.
 */
import { isKithServer } from '../../lib/databases/servers.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { writesHostFolder } from '../../ledger/containers/writes-host-folder.ts';
import { currentRelease } from '../../ledger/releases/current-release.ts';
import { newestReleases } from '../../ledger/releases/release-history.ts';
import type { Release } from '../../ledger/releases/release-types.ts';
import { slugKey } from '../../ledger/releases/type-images.ts';
import { holdOf, standingOf } from './standing.ts';

export function fallbackOf({ releases }: Pick<App, 'releases'>, { fallback }: Release): Release | undefined {
  return fallback === undefined ? undefined : releases.get(fallback);
}

/** The fallback of the current release, while that is unproven. */
export function readyFallback(app: App): Release | undefined {
  const release = currentRelease(app);
  return release !== undefined && standingOf(release) === 'unproven' ? fallbackOf(app, release) : undefined;
}

export function heldRelease({ heldBack, releases }: App): Release | undefined {
  return heldBack === undefined ? undefined : releases.get(heldBack);
}

/** The release that is held back, while Kith may still try it again. */
export function retriedRelease(app: App): Release | undefined {
  const release = heldRelease(app);
  return release !== undefined && holdOf(release)?.stage !== 'ended' ? release : undefined;
}

/** Whether the release serves in place of one that is held back. */
export function servesInstead({ heldBack, current }: App, { id }: Release): boolean {
  return heldBack !== undefined && id === current;
}

/**
 * Whether a failed release is getting another chance because something else was broken too. Sites and automatic updates
 * wait for that. They discard any other held release at once, because nobody is there to mend it.
 */
export function isExcused(release: Release): boolean {
  const hold = standingOf(release) === 'proven' ? undefined : holdOf(release);
  return hold?.stage === 'excused' || (hold?.stage === 'trying' && hold.round > 0);
}

/** The app as it would be with its current release held back. */
export function withFallbackCurrent(app: App, fallback: Release): App {
  return { ...app, current: fallback.id, ...(app.current !== null && { heldBack: app.current }) };
}

/**
 * Whether the fallback could harm the app's files. A change of config alone is safe, except in a database server,
 * whose password must match its data.
 */
export function endangersData(app: App, fallback: Release): boolean {
  return isKithServer(app) || (keepsFiles(app) && otherCodeSince(app, fallback).some(() => true));
}

/** The releases after the fallback that may have run other code, newest first. */
export function* otherCodeSince(app: App, fallback: Release): Generator<Release, undefined> {
  for (const release of newestReleases(app)) {
    if (release.number < fallback.number) return;
    if (release.status === 'succeeded' && release.slug !== null && !hasSameCode(release, fallback))
      yield release;
  }
}

export function hasSameCode(a: Release, b: Release | undefined): boolean {
  return (a.slug && slugKey(a.slug)) === (b?.slug && slugKey(b.slug));
}

/** A volume counts without a mount too, because it may have had one a moment ago. */
function keepsFiles(app: App): boolean {
  return app.volumes.size + app.shares.size > 0 || writesHostFolder(app);
}
