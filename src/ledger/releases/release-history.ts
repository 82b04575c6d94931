import type { OpId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import { compareStamps } from '../hlc.ts';
import { MapView } from '../map-view.ts';
import type { Release } from './release-types.ts';

/** Oldest first. Every peer breaks ties between equal numbers in the same way. */
export function compareReleases(a: Release, b: Release): number {
  return a.number - b.number || compareStamps(a, b);
}

/** Walks from the newest release back to v1. Old releases are read from disk, so stop as early as possible. */
export function* newestReleases({
  heads,
  releases,
}: Pick<App, 'heads' | 'releases'>): Generator<Release, undefined> {
  const next =
    releases instanceof MapView
      ? heads.flatMap((id): Release | [] => releases.get(id) ?? [])
      : [...releases.values()];
  for (;;) {
    const release = next.sort(compareReleases).pop();
    if (release === undefined) return;
    yield release;
    for (const id of release.parents) {
      const parent = next.some((each) => each.id === id) ? undefined : releases.get(id);
      if (parent !== undefined) next.push(parent);
    }
  }
}

/** The releases that these ops wrote, oldest first. Another peer's op may have written the same release. */
export function releasesOfOps({ releases, releaseIds }: App, ops: readonly OpId[]): readonly Release[] {
  const ids = new Set(ops.flatMap((op) => releaseIds.get(op) ?? []));
  return [...ids].flatMap((id) => releases.get(id) ?? []).sort(compareReleases);
}
