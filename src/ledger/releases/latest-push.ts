import type { BlobId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import type { Release, SlugRef } from './release-types.ts';
import { newestReleases } from './release-history.ts';
import { remembered } from '../../lib/collections/remembered.ts';
import { isUndeployed } from '../outcomes/is-undeployed.ts';

/** Garbage collection asks about every app, and the search may read from disk. */
const found = new WeakMap<App['releases'], Release['slug']>();

export type PushedCommit = {
  readonly commit: string;
  readonly source: BlobId;
  readonly bundles: readonly BlobId[];
};

/** The commit and git bundle of the newest pushed release, even if that has failed. */
export function latestPush(app: App): PushedCommit | null {
  if (app.recent.bundles.length === 0) return null;
  if (!found.has(app.releases)) found.set(app.releases, newestReleases(app).find(isPush)?.slug ?? null);
  return commitOf(found.get(app.releases));
}

/**
 * The newest push that was deployed, at once or by a later config change. The app's branch points there, so a failed
 * push can be repeated or amended at any host. A rollback does not move it, so users can continue from their last push.
 */
export function deployedPush(app: App): PushedCommit | null {
  return latestPush(app) && commitOf(findDeployed(app).slug);
}

const findDeployed = remembered((app: App): Pick<Release, 'slug'> => {
  const deployed = new Set<BlobId | null | undefined>();
  for (const release of newestReleases(app)) {
    // A live canary is judged again at its promotion, but its push has been accepted.
    const wasLive = release.launches?.some(({ failure }) => failure === null) === true;
    if (wasLive || !isUndeployed(app, release)) deployed.add(release.slug?.source);
    if (!isPush(release)) continue;
    if (deployed.has(release.slug?.source)) return release;
    // The bundles of earlier failed pushes may have been collected.
    deployed.clear();
  }
  return { slug: null };
});

function commitOf(slug: SlugRef | null | undefined): PushedCommit | null {
  const { commit = null, source = null, sourceBases = [] } = slug ?? {};
  return commit === null || source === null ? null : { commit, source, bundles: [...sourceBases, source] };
}

/** An earlier slug must not count as a push: the branch would move back, to bundles that may have been collected. */
export function releasedAgain(app: App, slug: SlugRef): SlugRef {
  const { source, sourceBases: _bases, ...rest } = slug;
  return source === latestPush(app)?.source ? slug : { ...rest, source: null };
}

function isPush({ cause, slug }: Release): boolean {
  return cause === 'deploy' && slug?.source !== null && slug?.commit !== null;
}
