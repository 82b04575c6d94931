/*
 * A release's *fallback* is the last one that served before it. `src/outcomes/rule.ts` says when that runs again.
 *
 * 1. A new release is current at once. While it is unproven, each web slot keeps a dyno of the fallback ready, or starts
 *    one at the first trouble (`src/dynos/placement/renew-unproven.ts`). Routers choose between the two
 *    (`src/outcomes/serving-dynos.ts`). Neither needs an op.
 * 2. If the release fails, the op of its outcome also holds it back. The fold then makes the fallback `current`, so
 *    every later start uses it.
 * 3. One test dyno without visitors keeps trying the failed release. Once its fault has passed, step 1 begins again.
 */
import { isKithServer } from '../../lib/databases/servers.ts';
import type { App } from '../apps/app-types.ts';
import { writesHostFolder } from '../containers/writes-host-folder.ts';
import { currentRelease } from '../releases/current-release.ts';
import { newestReleases } from '../releases/release-history.ts';
import type { Release } from '../releases/release-types.ts';
import { slugKey } from '../releases/type-images.ts';
import { withUnsets } from '../releases/shared-config.ts';
import { isSameSealed } from '../same-sealed.ts';
import { holdOf, lastLaunch, standingOf } from './standing.ts';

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
  if (release === undefined || release.waitsFor === app.current) return undefined;
  return holdOf(release)?.stage === 'ended' ? undefined : release;
}

/**
 * Whether a type's old dynos stop although the new ones do not come up. That takes a forced release, or config that web
 * has accepted. An old worker would otherwise go on with a former database or secret.
 */
export function stopsOldDynos(app: App, release: Release, type: string): boolean {
  if (lastLaunch(release.launches?.filter(({ isCanary }) => !isCanary) ?? [])?.failure == null) return false;
  if (release.isForced === true) return true;
  const [hold, fallback] = [holdOf(release), fallbackOf(app, release)];
  const isAccepted = hold?.stage === 'accepted' && hold.isTolerated === true;
  return type !== 'web' && isAccepted && fallback !== undefined && isConfigChange(release, fallback);
}

/** Whether the newest release does not run, or has newer code than the current one. */
export function isBehind(app: App): boolean {
  return app.heldBack !== undefined || currentRelease(app)?.standsIn !== undefined;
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
  const heldBack = app.heldBack ?? app.current;
  return { ...app, current: fallback.id, ...(heldBack !== null && { heldBack }) };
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

export function hasSameCode(a: Pick<Release, 'slug'>, b: Pick<Release, 'slug'> | undefined): boolean {
  return (a.slug && slugKey(a.slug)) === (b?.slug && slugKey(b.slug));
}

/** Whether two releases differ only in config. One image may be deployed with other commands. */
export function isConfigChange(release: Pick<Release, 'slug'>, fallback: Pick<Release, 'slug'>): boolean {
  const commandsOf = ({ slug }: Pick<Release, 'slug'>): string =>
    JSON.stringify(Object.entries(slug?.processTypes ?? {}).sort(([a], [b]) => (a < b ? -1 : 1)));
  return hasSameCode(release, fallback) && commandsOf(release) === commandsOf(fallback);
}

/** The vars that people have set or unset since a release. Add-ons' vars reach every release anyway. */
export function ownersChanges(
  { releases }: App,
  newer: Pick<Release, 'config'>,
  older: Release,
): readonly string[] {
  return [...withUnsets(newer.config)].flatMap(([key, write]) => {
    const isSame = isSameSealed(older.config.get(key)?.value ?? null, write.value);
    const by = isSame ? undefined : releases.get(write.by);
    return by?.cause === 'config' && !by.user.endsWith('@addons.heroku.com') ? key : [];
  });
}

/** A volume counts without a mount too, because it may have had one a moment ago. */
function keepsFiles(app: App): boolean {
  return app.volumes.size + app.shares.size > 0 || writesHostFolder(app);
}
