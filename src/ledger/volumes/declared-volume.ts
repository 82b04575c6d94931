import type { AppId, VolumeId } from '../../ids.ts';
import { uuidOf } from '../../lib/names/uuid-of.ts';
import type { App } from '../apps/app-types.ts';
import type { Volume } from './volume-types.ts';

/** The id of the volume that Kith makes for an image's `VOLUME`. Every host derives it, so two cannot make two. */
export function declaredVolumeId(app: AppId, type: string, path: string): VolumeId {
  return uuidOf('declared', `${app}/${type}:${path}`) as VolumeId;
}

/** The volumes that Kith has made for the type's image, and that are still at their paths. */
export function declaredVolumes(app: App, type: string): readonly Volume[] {
  return [...app.volumes.values()].filter(
    ({ id, mount }) => mount?.type === type && id === declaredVolumeId(app.id, type, mount.path),
  );
}

/** Whether a declared volume still has the name that Kith gave it. */
export function hasKithsName({ name }: Volume): boolean {
  return name.startsWith('at-');
}
