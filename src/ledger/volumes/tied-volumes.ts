import type { App } from '../apps/app-types.ts';
import type { View } from '../view.ts';
import { mountedBy, usersOf } from './shares.ts';
import type { Volume } from './volume-types.ts';
import type { ProcessType } from '../../ids.ts';

export type OwnedVolume = { readonly app: App; readonly volume: Volume };

/**
 * A volume and all that must be on its host, because a chain of process types mounts them together. Sorted by id.
 * @param counts whether a process type ties its volumes
 */
export function tiedVolumes(
  view: Pick<View, 'apps'>,
  first: OwnedVolume,
  counts: (app: App, type: ProcessType) => boolean = () => true,
): readonly OwnedVolume[] {
  const found = new Map([[first.volume.id, first]]);
  for (const tied of found.values()) {
    for (const { app, type } of usersOf(view, tied.app, tied.volume)) {
      for (const { owner, volume } of counts(app, type) ? mountedBy(view, app, type) : [])
        if (owner !== null && volume !== null) found.set(volume.id, { app: owner, volume });
    }
  }
  return [...found.values()].sort((a, b) => (a.volume.id < b.volume.id ? -1 : 1));
}
