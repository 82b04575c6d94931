/* The copies of volumes that dynos mount. All dynos on a copy share its lease (`src/data/live-copies/pledge.ts`). */
import { fromMap, fromValues } from '../../lib/collections/from-values.ts';
import type { DynoId, VolumeId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { Fold } from '../../ledger/fold-state.ts';
import type { View } from '../../ledger/view.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';

/** A copy of a volume that a dyno mounts. */
export type Mount = {
  readonly volume: VolumeId;
  readonly copy: string;
  readonly isLeased?: true;
  readonly isGuarded?: true;
};

const withMirrors = fromValues((app: App): readonly OwnedVolume[] =>
  [...app.volumes.values()].flatMap((volume) => (app.destroyed || !volume.mirror ? [] : { app, volume })),
);

/** The volumes that have or had a mirror. */
export const leasableVolumes: (apps: View['apps']) => ReadonlyMap<VolumeId, OwnedVolume> = fromMap(
  (apps: ReadonlyMap<unknown, App>) => new Map(withMirrors(apps).map((owned) => [owned.volume.id, owned])),
);

/** Names a copy among the leases of a guard. The id of a real dyno is a UUID. */
export function leaseKeyOf({ volume, copy }: Mount): DynoId {
  return `${volume}.${copy}` as DynoId;
}

/** Whether the volume has moved on from this copy. An unknown copy may be newer than this ledger. */
export function isReplaced(fold: Fold, { volume: id, copy }: Mount): boolean {
  const { app, volume } = leasableVolumes(fold.view.apps).get(id) ?? {};
  if (app === undefined || volume === undefined || copy === volume.place.copy) return false;
  return copy === volume.from?.copy || fold.state.apps.get(app.id)?.volumes.get(id)?.ready.has(copy) === true;
}
