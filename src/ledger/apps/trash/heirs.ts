/*
 * A restored app's database is a new add-on, the heir, which is filled from the destroyed one's dump. The old id is not
 * used again, because a peer that has not heard of the restore may still drop the database with that id.
 */
import type { AddonId } from '../../../ids.ts';
import { uuidOf } from '../../../names/uuid-of.ts';
import type { Addon } from '../../addons/addon-types.ts';

/** Two peers that restore at once create the same heir. */
export function heirId(addon: AddonId): AddonId {
  return uuidOf('heir', addon) as AddonId;
}

/** The add-on that now stands for this one. */
export function lastHeir(addon: AddonId, known: { has(id: AddonId): boolean }): AddonId {
  const heir = heirId(addon);
  return known.has(heir) ? lastHeir(heir, known) : addon;
}

/** `accepted` ends with the add-on, whereas its config stays. */
export function wasReady({ config }: Addon): boolean {
  return config.size > 0;
}
