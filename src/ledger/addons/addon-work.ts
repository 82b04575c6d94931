import type { AddonId, AppId, AttachmentId, LogDrainId, OpId } from '../../ids.ts';
import { assertNever } from '../../step.ts';
import type { App } from '../apps/app-types.ts';
import type { Duty } from '../duty.ts';
import type { Sealed } from '../values.ts';
import type { View } from '../view.ts';
import type { Addon } from './addon-types.ts';
import { attachmentsOf, isGoing } from './attachments.ts';
import type { Rotation } from './rotation.ts';
import { fromValues } from '../../lib/collections/from-values.ts';
import { mayReplace } from '../thefts/exposed.ts';

/** The next action for the peer that has an add-on's duty. */
export type AddonStep =
  | { readonly do: 'provision' }
  /** Wait for the provider to report that the add-on is ready. */
  | { readonly do: 'await' }
  | { readonly do: 'change-plan'; readonly change: OpId; readonly plan: string }
  /** Update an app with the add-on's current config. */
  | { readonly do: 'sync'; readonly app: AppId }
  | { readonly do: 'detach'; readonly app: AppId; readonly attachment: AttachmentId }
  /** Send the app's logs to the provider. `url` is sealed under `ADDON_DRAIN_KEY`. */
  | { readonly do: 'add-drain'; readonly url: Sealed }
  | { readonly do: 'remove-drain'; readonly drain: LogDrainId }
  /** Create new credentials. The old ones stay valid. */
  | { readonly do: 'rotate'; readonly rotation: Rotation }
  /** Revoke the old credentials once no dyno needs them. */
  | { readonly do: 'end-rotation'; readonly rotation: Rotation }
  | { readonly do: 'deprovision' };

/** Returns null if nothing is left to do. */
export function nextAddonStep(view: View, addon: Addon): AddonStep | null {
  if (isGoing(addon)) {
    const [left] = attachmentsOf(view, addon.id);
    if (left !== undefined) return { do: 'detach', app: left.app.id, attachment: left.attachment.id };
    const drain = drainOf(view.apps.get(addon.app), addon.id);
    if (drain !== null) return { do: 'remove-drain', drain };
    return addon.state === 'deprovisioned' ? null : { do: 'deprovision' };
  }
  if (!addon.accepted) return { do: 'provision' };
  if (addon.state === 'provisioning') return { do: 'await' };
  const stale = attachmentsOf(view, addon.id).find(
    ({ attachment }) => attachment.config !== addon.configVersion,
  );
  if (stale !== undefined) return { do: 'sync', app: stale.app.id };
  if (addon.drainUrl !== null && drainOf(view.apps.get(addon.app), addon.id) === null) {
    return { do: 'add-drain', url: addon.drainUrl };
  }
  if (addon.change !== null) {
    return { do: 'change-plan', change: addon.change.id, plan: addon.change.plan };
  }
  const { rotation } = addon;
  if (rotation === null) return null;
  return { do: rotation.stage === 'asked' ? 'rotate' : 'end-rotation', rotation };
}

/** The add-on's log drain in its owning app. A destroyed app has none. */
function drainOf(app: App | undefined, addon: AddonId): LogDrainId | null {
  if (app === undefined || app.destroyed) return null;
  return [...app.drains.values()].find((drain) => drain.addon === addon)?.id ?? null;
}

const dueAddons = fromValues((app: App) =>
  [...app.addons.values()].filter((addon) => isDue(app, addon)).map(({ id }) => id),
);
const allAddons = fromValues((app: App) => [...app.addons.values()]);
/** Attachments that may be out of date. Only those of another app's add-on cannot be judged from this app alone. */
const doubtfulAttachments = fromValues(({ destroyed, attachments, addons }: App) =>
  destroyed
    ? []
    : [...attachments.values()].filter(({ addon, config }) => !isCurrent(addons.get(addon), config)),
);

/** One duty per add-on with pending work, regardless of the step, so that one peer at a time talks to its provider. */
export function addonDuties(view: View): readonly Duty[] {
  const { apps } = view;
  const due = new Set(dueAddons(apps));
  const doubtful = Map.groupBy(doubtfulAttachments(apps), ({ addon }) => addon);
  for (const addon of doubtful.size === 0 ? [] : allAddons(apps)) {
    if (doubtful.get(addon.id)?.some(({ config }) => !isCurrent(addon, config))) due.add(addon.id);
  }
  // A full disk must not keep a stolen password valid.
  return [...due].map((key) => ({ kind: 'addon', key, ...(mayReplace(view) && { needsDisk: true }) }));
}

function isCurrent(addon: Addon | undefined, config: string | null): boolean {
  return addon?.state === 'provisioned' && addon.configVersion === config;
}

/** Whether the add-on has pending work, not counting its attachments. */
function isDue(app: App, { id, state, change, drainUrl, rotation }: Addon): boolean {
  switch (state) {
    case 'provisioning':
    case 'deprovisioning':
      return true;
    case 'provisioned':
      return change !== null || rotation !== null || (drainUrl !== null && drainOf(app, id) === null);
    case 'deprovisioned':
      // A peer that had not seen the deprovisioning may have added a log drain since.
      return drainOf(app, id) !== null;
    default:
      return assertNever(state);
  }
}
