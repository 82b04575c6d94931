import type { BlobId } from '../ids.ts';
import type { Addon, ReplacedData } from './addons/addon-types.ts';
import type { App } from './apps/app-types.ts';
import { compareStamps } from './hlc.ts';
import type { SlugRef } from './releases/release-types.ts';
import { slugKey } from './releases/type-images.ts';
import type { Backup } from './volumes/volume-types.ts';
import { SLUGS_IN_REACH } from './releases/recent.ts';
import { pointsOf } from './restore-points/points.ts';
import { releasesInUse } from './releases/releases-in-use.ts';

/** Backups kept per volume name: a week of daily backups. A recreated volume continues its predecessor's series. */
export const BACKUPS_IN_REACH = 7;
/** Add-on dumps are kept as long as the files of destroyed volumes. */
export const DUMP_KEPT_MS = 7 * 24 * 3_600_000;

/** The slugs kept for rollback, including those in use and those of restore points. */
export function slugsInReach(app: App): readonly SlugRef[] {
  const slugs = new Map<string, SlugRef>();
  // Many failed releases may follow the current one, so add its slug first.
  for (const { slug } of releasesInUse(app)) if (slug !== null) slugs.set(slugKey(slug), slug);
  for (const slug of latestSlugs(app)) {
    if (slugs.size >= SLUGS_IN_REACH) break;
    slugs.set(slugKey(slug), slug);
  }
  for (const { release } of pointsOf(app)) {
    const slug = release === null ? null : app.releases.get(release)?.slug;
    if (slug) slugs.set(slugKey(slug), slug);
  }
  return [...slugs.values()];
}

/** Whether a release of this slug can be rolled back to. */
export function isInReach(app: App, slug: SlugRef): boolean {
  const known = reachOf.get(app) ?? new Set(slugsInReach(app).map(slugKey));
  reachOf.set(app, known);
  return known.has(slugKey(slug));
}

/** Cache for release listings, which call `isInReach` once per release. Safe because `App` objects are immutable. */
const reachOf = new WeakMap<App, ReadonlySet<BlobId>>();

/** The slugs without which a restored app could not run, or not make its next release. */
export function essentialSlugs(app: App): readonly SlugRef[] {
  return [...latestSlugs(app).slice(0, 1), ...releasesInUse(app).flatMap(({ slug }) => slug ?? [])];
}

/** The slugs that were released last, newest first. */
export function latestSlugs(app: App): readonly SlugRef[] {
  return app.recent.slugs.map(({ slug }) => slug);
}

/** The backups that are kept, the newest first. Those of restore points count apart. */
export function backupsInReach(app: App): readonly Backup[] {
  const counts = new Map<string, number>();
  const pinned = new Set(pointsOf(app).flatMap(({ volumes }) => volumes.map(({ backup }) => backup)));
  return [...app.backups.values()]
    .sort((a, b) => compareStamps(b, a))
    .filter(({ id, name, isForPoint = false }) => {
      const key = `${name} ${isForPoint}`;
      const count = (counts.get(key) ?? 0) + 1;
      counts.set(key, count);
      return count <= BACKUPS_IN_REACH || pinned.has(id);
    });
}

/** The database dumps of the app's restore points. */
export function pointDumps(app: App): readonly BlobId[] {
  return pointsOf(app).flatMap(({ databases }) => databases.map(({ archive }) => archive));
}

/** Destroyed add-ons whose data can still be restored, newest first. `now` is in wall ms. */
export function dumpsInReach(app: App, now: number): readonly Addon[] {
  if (app.hasEnded === true) return [];
  return [...app.addons.values()]
    .filter(({ dump }) => dump !== null && dump.stored !== null && now - dump.at < DUMP_KEPT_MS)
    .sort((a, b) => (b.dump?.at ?? 0) - (a.dump?.at ?? 0));
}

/** The data that restores have replaced in the last week. `now` is in wall ms. */
export function replacedInReach(
  app: App,
  now: number,
): readonly (ReplacedData & { readonly addon: Addon })[] {
  if (app.hasEnded === true) return [];
  return [...app.addons.values()].flatMap((addon) =>
    (addon.replaced ?? []).filter(({ at }) => now - at < DUMP_KEPT_MS).map((data) => ({ ...data, addon })),
  );
}

/** The latest uploaded slugs, released or not. */
export function uploadsInReach(app: App): readonly SlugRef[] {
  return app.recent.uploads.map(({ slug }) => slug);
}
