import type { FormationResource } from '../../../../../src/api/dynos/formation.ts';
import type { ImageResource } from '../../../../../src/api/deploys/image.ts';
import type { VolumeShareResource } from '../../../../../src/api/data/volume-share.ts';
import type { VolumeResource } from '../../../../../src/api/data/volume.ts';
import type { Client } from '../../../api/client.ts';
import { orAbsent } from '../../../api/or-absent.ts';
import { readShares, volumesPath } from '../../../data/volumes.ts';
import type { ProjectApp } from './project-apps.ts';

/** What the cluster has of a service. */
export type LiveApp = ProjectApp & {
  /** Null unless it runs a pulled image. */
  readonly image: ImageResource | null;
  readonly formation: readonly FormationResource[];
  readonly volumes: readonly VolumeResource[];
  /** Those in its own dynos. */
  readonly shares: readonly VolumeShareResource[];
};

export async function readLiveApp(api: Client, found: ProjectApp): Promise<LiveApp> {
  const { app } = found;
  const [image, formation, volumes, shares] = await Promise.all([
    orAbsent(api.get(`/kith/apps/${app}/image`)),
    api.get(`/apps/${app}/formation`),
    api.get(volumesPath(app)),
    readShares(api, app),
  ]);
  return { ...found, image, formation, volumes, shares: shares.filter((share) => share.app.name === app) };
}
