/* What a release's own records say about whether it may serve. The fold uses this, so it reads nothing else. */
import type { ReleaseId } from '../../ids.ts';
import { compareReleases } from '../releases/release-history.ts';
import type { Release } from '../releases/release-types.ts';
import { HOLD_STAGES, type Aftermath, type Hold, type Launch } from './outcome-types.ts';

/**
 * - `proven`: it has served, so it is the fallback of later releases
 * - `unproven`: nothing is known yet, or it has failed and Kith keeps trying
 * - `held`: it has failed, and its fallback runs instead
 * - `unguarded`: it has failed, and Kith left it running. Parts of it may have served for months, so no later release
 *   goes back behind it
 */
export type Standing = 'proven' | 'unproven' | 'held' | 'unguarded';

export function standingOf(release: Release): Standing {
  const { status, slug, launches } = release;
  if (status !== 'succeeded' || slug === null) return 'unproven';
  if (launches === undefined) return 'proven';
  const full = launches.filter(({ isCanary }) => !isCanary);
  const last = lastLaunch(full);
  if (last === undefined) return 'unproven';
  if (last.failure === null || last.failure.cause === 'visitor_errors') return 'proven';
  // The errors were seen on the other side of a split.
  const hasAnswered = full.some((each) => each.failure === null && each.hasAnswered === true);
  if (hasAnswered && last.failure.cause !== 'crash') return 'proven';
  const stage = holdOf(release)?.stage;
  if (stage === undefined) return last.isAboutErrors === true ? 'proven' : 'unguarded';
  if (stage === 'accepted') return 'proven';
  return stage === 'trying' || release.fallback === undefined ? 'unproven' : 'held';
}

/** The latest decision about a failed release. */
export function holdOf({ launches = [] }: Release): Hold | undefined {
  return launches.map(({ hold }) => hold).sort((a, b) => holdRank(b) - holdRank(a))[0];
}

export function aftermathOf({ launches = [] }: Release): Aftermath | undefined {
  return launches.flatMap(({ aftermath }) => aftermath ?? []).sort((a, b) => b.turn - a.turn)[0];
}

/** The release that runs in place of this one: its fallback if it is held back, or else itself. */
export function runInstead(release: Release): ReleaseId {
  return (standingOf(release) === 'held' ? release.fallback : undefined) ?? release.id;
}

type Find = (id: ReleaseId) => Release | undefined;

export function inheritedFallback(parents: readonly ReleaseId[], find: Find): Pick<Release, 'fallback'> {
  const newest = lastServed(parents, find);
  return newest === undefined ? {} : { fallback: newest.id };
}

function lastServed(ids: readonly ReleaseId[], find: Find): Release | undefined {
  return ids
    .flatMap((id) => find(id) ?? [])
    .flatMap((release) => passedOnBy(release, find) ?? [])
    .sort(compareReleases)
    .at(-1);
}

/** The fallback that a release gives to the next. */
function passedOnBy(release: Release, find: Find): Release | undefined {
  const standing = standingOf(release);
  if (standing === 'proven') return release;
  // A rollback that is replaced before its outcome has still rejected what ran before it.
  const isOpen = release.status === 'succeeded' && release.launches?.length === 0;
  const target = isOpen && release.returnsTo !== undefined ? find(release.returnsTo) : undefined;
  if (target !== undefined && standingOf(target) === 'proven') return target;
  // Force applies to one release. But after data has gone back, the code from before must not return.
  if (release.isForced === true)
    return release.cause === 'rollback' ? undefined : lastServed(release.parents, find);
  return standing === 'unguarded' || release.fallback === undefined ? undefined : find(release.fallback);
}

/** The highest rank wins, then the latest decision, and then the earliest record. */
export function lastLaunch(launches: readonly Launch[]): Launch | undefined {
  // The other side of a split has seen the worker pass its trial.
  const hasPassed = ({ isAboutErrors, failure, hold }: Launch): boolean =>
    isAboutErrors === true &&
    failure?.cause === 'crash' &&
    launches.some(({ aftermath }) => aftermath && !aftermath.workers?.includes(hold?.type ?? ''));
  return launches
    .filter((each) => !hasPassed(each))
    .sort((a, b) => rankOf(b) - rankOf(a) || holdRank(b.hold) - holdRank(a.hold))[0];
}

/** The order in which things can happen: the dynos fail, they stay up, errors begin, and errors end. */
export function rankOf({ failure, isAboutErrors }: Launch): number {
  return (isAboutErrors === true ? 2 : 0) + (failure === null ? 1 : 0);
}

/** Orders decisions without a clock. */
export function holdRank(hold: Hold | undefined): number {
  if (hold === undefined) return -1;
  return hold.round * HOLD_STAGES.length + HOLD_STAGES.indexOf(hold.stage);
}
