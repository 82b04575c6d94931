import type { ReleaseId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import { compareStamps } from '../hlc.ts';
import type { OpOf } from '../fold-op.ts';
import type { OpBodyOf } from '../op.ts';
import type { Release, ReleaseAttempt, ReleaseSettlement, SlugRef } from './release-types.ts';

/** The process type whose command runs before a release goes live. It is never part of the formation. */
export const RELEASE_TYPE = 'release';

type Said<Kind extends 'release.attempt' | 'release.settle' | 'release.outcome'> = Pick<
  OpOf<Kind>,
  'id' | 'hlc' | 'body'
>;

/** All attempts and results of one release's command, for any slug, and what became of its dynos. */
export type ReleasePhase = {
  readonly attempts: readonly Said<'release.attempt'>[];
  readonly settlements: readonly Said<'release.settle'>[];
  readonly outcomes: readonly Said<'release.outcome'>[];
};

export const NO_PHASE: ReleasePhase = { attempts: [], settlements: [], outcomes: [] };

type ReleaseBody = OpBodyOf<'release'>;

/** The slug's release command, or null if it has none. */
export function releaseCommandOf(slug: SlugRef | null): string | null {
  if (slug === null || !Object.hasOwn(slug.processTypes, RELEASE_TYPE)) return null;
  return slug.processTypes[RELEASE_TYPE] ?? null;
}

/**
 * A release is pending until its release command finishes. Its descendants are pending too, because their slug depends
 * on the result. As on Heroku, the command runs when an add-on is attached or detached, but not when a provider changes
 * its config vars, which can happen at any time.
 * @param parents the statuses of the release's parents
 */
export function statusOf(
  {
    cause,
    runsCommand,
    skipsCommand,
    skipsWith,
  }: Pick<ReleaseBody, 'cause' | 'runsCommand' | 'skipsCommand' | 'skipsWith'>,
  slug: SlugRef | null,
  parents: readonly Release['status'][],
  settled: ReleaseSettlement | null,
): Release['status'] {
  if (parents.includes('pending')) return 'pending';
  const isSkipped = skipsCommand === true || (cause === 'addon' && runsCommand !== true);
  if (isSkipped || releaseCommandOf(slug) === null || skipsWith === slug?.id) return 'succeeded';
  return settled?.status ?? 'pending';
}

/**
 * Whether a release has no effect unless it succeeds. As on Heroku, changes to config vars and add-ons persist even if
 * the release command fails.
 */
export function isAllOrNothing(cause: ReleaseBody['cause']): boolean {
  return cause === 'deploy' || cause === 'promote' || cause === 'rollback';
}

/** The attempts to run the release command with this slug, oldest first. */
export function attemptsOf({ attempts }: ReleasePhase, slug: SlugRef | null): readonly ReleaseAttempt[] {
  return attempts
    .filter(({ body }) => body.slug === slug?.id)
    .map(({ id, hlc, body }) => ({ id, hlc, peer: body.peer }))
    .sort(compareStamps);
}

/**
 * The release command's result. Both sides of a partition may have run it. Success wins over failure, because the work
 * has been done; otherwise the earliest result wins. Results for a different slug are ignored: the release may have had
 * one while a parent was believed to have failed.
 */
export function settlementOf({ settlements }: ReleasePhase, slug: SlugRef | null): ReleaseSettlement | null {
  const [first] = settlements
    .filter(({ body }) => body.slug === slug?.id)
    .toSorted(
      (a, b) =>
        Number(a.body.status === 'failed') - Number(b.body.status === 'failed') || compareStamps(a, b),
    );
  if (first === undefined) return null;
  const { id, hlc, body } = first;
  return { id, hlc, status: body.status, output: body.output, reason: body.reason };
}

/** Pending releases with no pending parent: normally one, or one for each side of a partition. */
export function dueReleases(app: Pick<App, 'heads' | 'releases'>): readonly Release[] {
  const due: Release[] = [];
  const seen = new Set<ReleaseId>(app.heads);
  for (const id of seen) {
    const release = app.releases.get(id);
    if (release?.status !== 'pending') continue;
    const waitsFor = release.parents.filter((parent) => app.releases.get(parent)?.status === 'pending');
    if (waitsFor.length === 0) due.push(release);
    for (const parent of waitsFor) seen.add(parent);
  }
  return due.sort(compareStamps);
}
