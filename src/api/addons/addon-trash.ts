import { notFound } from '../../errors.ts';
import type { Addon } from '../../ledger/addons/addon-types.ts';
import { isGoing } from '../../ledger/addons/attachments.ts';
import { DUMP_KEPT_MS, dumpsInReach } from '../../ledger/reach.ts';
import type { View } from '../../ledger/view.ts';
import { appRef, type AppRef } from '../app.ts';
import { isoTime } from '../../lib/text/iso-time.ts';

/** The saved data of a destroyed add-on. */
export type TrashedAddonResource = {
  readonly id: string;
  readonly name: string;
  readonly addon_service: { readonly name: string };
  readonly plan: string;
  /** The app that owned it, which may be destroyed too. */
  readonly app: AppRef & { readonly destroyed: boolean };
  /** Null if the dump is not stored yet. The provider deletes nothing until it is. */
  readonly bytes: number | null;
  /** Why the dump could not be stored. */
  readonly fault: string | null;
  readonly stored_at: string | null;
  readonly kept_until: string | null;
};

/** Destroyed add-ons that can be restored or whose dump failed, newest first. `now` is in wall-clock ms. */
export function trashedAddons(view: View, now: number): readonly Addon[] {
  return [...view.apps.values()]
    .flatMap((app) => [...dumpsInReach(app, now), ...[...app.addons.values()].filter(isStuck)])
    .sort((a, b) => (b.dump?.at ?? 0) - (a.dump?.at ?? 0));
}

/** Whether the add-on's deletion is blocked because its dump failed. */
export function isStuck(addon: Addon): boolean {
  return (
    isGoing(addon) && addon.state !== 'deprovisioned' && addon.dump !== null && addon.dump.fault !== null
  );
}

/**
 * Finds an add-on by id, or the newest one with that name.
 * @throws PlatformError `not_found`
 */
export function mustFindTrashed(addons: readonly Addon[], name: string): Addon {
  const found =
    addons.find(({ id }) => id === name.toLowerCase()) ?? addons.find((each) => each.name === name);
  if (found !== undefined) return found;
  throw notFound(
    'add_on',
    `Couldn't find the add-on "${name}" in the trash.`,
    'List the trash with `kith backups`. Data of destroyed add-ons is kept for a week',
  );
}

export function trashedAddonResource(view: View, addon: Addon): TrashedAddonResource {
  const app = view.apps.get(addon.app);
  const { stored = null, fault = null, at = 0 } = addon.dump ?? {};
  return {
    id: addon.id,
    name: addon.name,
    addon_service: { name: addon.service },
    plan: addon.plan,
    app: {
      ...(app === undefined ? { id: addon.app, name: '' } : appRef(app)),
      destroyed: app?.destroyed !== false,
    },
    bytes: stored?.bytes ?? null,
    fault,
    stored_at: stored === null ? null : isoTime(at),
    kept_until: stored === null ? null : isoTime(at + DUMP_KEPT_MS),
  };
}
