/*
 * A restored app's database is a new add-on, the heir, which is filled from the destroyed one's dump. The old id is not
 * used again, because a peer that has not heard of the restore may still drop the database with that id.
 */
import type { AddonId } from '../../../ids.ts';
import { uuidOf } from '../../../names/uuid-of.ts';
import type { AppState } from '../app-state.ts';
import type { RestorePoint } from '../../restore-points/point-types.ts';

/** Two peers that restore at once create the same heir. */
export function heirId(addon: AddonId): AddonId {
  return uuidOf('heir', addon) as AddonId;
}

/** The add-on that now stands for this one. */
export function lastHeir(addon: AddonId, known: { has(id: AddonId): boolean }): AddonId {
  const heir = heirId(addon);
  return known.has(heir) ? lastHeir(heir, known) : addon;
}

/** Restore points from before the destruction load their dumps into the heirs. */
export function pointsWithHeirs({ points, addons, trash }: AppState): AppState['points'] {
  if (!trash.wasRestored) return points;
  const inherited = (point: RestorePoint): RestorePoint => ({
    ...point,
    databases: point.databases.map((each) => ({ ...each, addon: lastHeir(each.addon, addons) })),
  });
  return new Map(
    [...points].map(([id, writes]) => [
      id,
      writes.map((write) => ({ ...write, value: write.value && inherited(write.value) })),
    ]),
  );
}
