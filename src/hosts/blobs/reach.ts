import type { BlobId } from '../../ids.ts';
import { findAddonById } from '../../ledger/addons/attachments.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { targetsLeft } from '../../ledger/pipelines/pipeline-duties.ts';
import {
  backupsInReach,
  dumpsInReach,
  latestSlugs,
  pointDumps,
  replacedInReach,
  slugsInReach,
  uploadsInReach,
} from '../../ledger/reach.ts';
import { blobsOfSlug, bundlesOfSlug } from '../../ledger/releases/blobs-of-slug.ts';
import { blobsOfTags } from '../../ledger/registry/fold-registry.ts';
import { deployedPush, latestPush } from '../../ledger/releases/latest-push.ts';
import { blobsForSites } from '../../ledger/rollouts/rollouts.ts';
import type { View } from '../../ledger/view.ts';
import { OUTPUTS_IN_REACH } from '../../ledger/releases/recent.ts';
import { newestReleases } from '../../ledger/releases/release-history.ts';
import { isInTrash } from '../../ledger/apps/trash/trashed-apps.ts';
import { wasReady } from '../../ledger/apps/trash/heirs.ts';
import { neededBlobsOf } from '../../ledger/releases/slug-stack.ts';
import { formerStackImages } from '../../ledger/cluster/stack-image.ts';
import { variantKey, variantsOf } from '../../ledger/releases/variants.ts';
import type { SlugRef } from '../../ledger/releases/release-types.ts';

/**
 * Blobs that the ledger still needs ("in reach"): stack images, slugs available for rollback, git bundles, build
 * output, backups, dumps of destroyed add-ons, and the inputs of unfinished promotions and app setups.
 * @param now wall ms; if omitted, nothing expires by age
 * @param isKept whether a destroyed app's blobs count
 */
export function blobsInReach(view: View, now = 0, isKept: typeof isInTrash = isInTrash): ReadonlySet<BlobId> {
  const blobsOf = (slug: SlugRef): readonly BlobId[] => neededBlobsOf(view, slug);
  const inReach = new Set<BlobId>([...view.stacks.values()].map(({ blob }) => blob));
  for (const blob of Object.values(view.upgrade?.bundles ?? {})) inReach.add(blob);
  for (const { blob } of Object.values(view.upgrade?.signed?.files ?? {})) inReach.add(blob);
  for (const blob of blobsForSites(view)) inReach.add(blob);
  for (const app of view.apps.values()) {
    for (const blob of dumps(view, app, now)) inReach.add(blob);
    if (app.destroyed && !isKept(app, now)) continue;
    // An app that returns from the trash may still be held on its former image.
    for (const { id } of formerStackImages(view, app.destroyed ? { ...app, destroyed: false } : app))
      inReach.add(id);
    const slugs = slugsInReach(app).flatMap(blobsOf);
    const backups = backupsInReach(app)
      .map(({ archive }) => archive)
      .concat(pointDumps(app));
    const sources = app.setup?.settled === null ? [app.setup.source] : [];
    const uploads = uploadsInReach(app).flatMap(blobsOf).concat(stagedBlobs(app));
    const pushed = blobsOfTags(app.imageTags).map(({ id }) => id);
    const variants = app.recent.variants.flatMap(({ key, variant }) => {
      const slug = slugsInReach(app).find((each) => variantKey(each) === key);
      return slug === undefined ? blobsOfSlug(variant) : blobsOf({ ...slug, ...variant });
    });
    const archives = latestSlugs(app)
      .slice(0, 1)
      .flatMap(({ recipe }) => recipe?.archive ?? []);
    const all = [slugs, variants, archives, bundles(app), outputs(app), backups, sources, uploads, pushed];
    for (const blob of all.flat()) inReach.add(blob);
  }
  for (const blob of [...promotedBlobs(view), ...failedSetupOutputs(view)]) inReach.add(blob);
  for (const { file } of view.backups.runs) if (file?.name === null) inReach.add(file.sha256);
  return inReach;
}

/** Maps each slug and git bundle that was released after `since` (wall ms) to the newest slug of its app. */
export function successorsOf(view: View, since = 0): ReadonlyMap<BlobId, BlobId> {
  const successors = new Map<BlobId, BlobId>();
  for (const app of view.apps.values()) {
    const [newest] = latestSlugs(app);
    if (newest === undefined) continue;
    for (const { slug, createdAt } of newestReleases(app)) {
      if (createdAt < since) break;
      if (slug === null || slug.id === newest.id) continue;
      for (const blob of [slug.id, ...bundlesOfSlug(slug)]) successors.set(blob, newest.id);
    }
  }
  return successors;
}

/** Unexpired dumps of the app's destroyed or restored add-ons, plus dumps of any age that new add-ons are or may be restored from. */
function dumps(view: View, app: App, now: number): readonly BlobId[] {
  const sources = [...app.addons.values()].flatMap((addon) => {
    const isUnfilled = addon.isHeir === true && !wasReady(addon) && isInTrash(app, now);
    const from = addon.state === 'provisioning' || isUnfilled ? addon.from : null;
    return (from && findAddonById(view, from)) ?? [];
  });
  return [
    ...[...dumpsInReach(app, now), ...sources].flatMap(({ dump }) => dump?.stored?.archive ?? []),
    ...replacedInReach(app, now).map(({ archive }) => archive),
  ];
}

/** Includes the images that built it. A site that lacks any file of a staged slug has to ask its office again. */
function stagedBlobs(app: App): readonly BlobId[] {
  const slug = app.ordered?.staged?.slug;
  return slug == null ? [] : [slug, ...variantsOf(app, slug)].flatMap(blobsOfSlug);
}

/** A promoted slug is kept until every target has a release of it, even if the source app is destroyed. */
function promotedBlobs(view: View): readonly BlobId[] {
  return [...view.promotions.values()]
    .filter((promotion) => targetsLeft(view, promotion).length > 0)
    .flatMap(({ slug }) => blobsOfSlug(slug));
}

/** Build output of failed app setups. Their apps are destroyed, but the output explains the failure. */
function failedSetupOutputs(view: View): readonly BlobId[] {
  return [...view.apps.values()]
    .filter(({ destroyed, setup }) => destroyed && setup?.settled?.status === 'failed')
    .sort((a, b) => (b.setup?.createdAt ?? 0) - (a.setup?.createdAt ?? 0))
    .slice(0, OUTPUTS_IN_REACH)
    .flatMap(({ builds }) => [...builds.values()].flatMap(({ output }) => output ?? []));
}

function bundles(app: App): readonly BlobId[] {
  // Rollbacks put older slugs first, but the branch stays at the latest push.
  const pushes = [latestPush(app), deployedPush(app)].map((push) => push?.bundles ?? []);
  return [...pushes, ...app.recent.bundles.map(({ chain }) => chain)].flat();
}

function outputs({ recent }: App): readonly BlobId[] {
  return [...recent.buildOutputs, ...recent.releaseOutputs].map(({ id }) => id);
}
