/*
 * A restored app's database is a new add-on, the heir, which is filled from the destroyed one's dump. The old id is not
 * used again, because a peer that has not heard of the restore may still drop the database with that id.
 */
import type { AddonId, AppId } from '../../../ids.ts';
import { uuidOf } from '../../../lib/names/uuid-of.ts';
import type { Addon } from '../../addons/addon-types.ts';
import type { App } from '../app-types.ts';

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

/** Whether a backup of the add-on `earlier` is one of `addon` too. */
export function standsFor(
  { apps }: { readonly apps: ReadonlyMap<AppId, App> },
  addon: AddonId,
  earlier: { readonly app: AppId; readonly addon: AddonId },
): boolean {
  if (earlier.addon === addon) return true;
  const app = apps.get(earlier.app);
  if (app?.fate === undefined) return false;
  const heir = heirId(earlier.addon);
  return app.addons.has(heir) && standsFor({ apps }, addon, { app: app.id, addon: heir });
}
