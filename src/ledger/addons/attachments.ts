import type { AddonId, AttachmentId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import type { Sealed } from '../values.ts';
import type { Release } from '../releases/release-types.ts';
import type { View } from '../view.ts';
import type { Addon, Attachment } from './addon-types.ts';
import { ENGINES } from '../../lib/databases/engines.ts';
import { mysqlAttachmentNames, partNames } from '../../lib/databases/mysql-vars.ts';

export const ATTACHMENT_NAME_PATTERN = /^[A-Z][A-Z0-9_]{0,99}$/;

/** Suffixes that distinguish further attachments of the same service, as on Heroku. */
const COLOURS = [
  'AMBER',
  'AQUA',
  'BLACK',
  'BLUE',
  'BRONZE',
  'BROWN',
  'COBALT',
  'COPPER',
  'CRIMSON',
  'CYAN',
  'GOLD',
  'GRAY',
  'GREEN',
  'IVORY',
  'JADE',
  'MAROON',
  'MAUVE',
  'NAVY',
  'OLIVE',
  'ONYX',
  'ORANGE',
  'PINK',
  'PURPLE',
  'RED',
  'ROSE',
  'SILVER',
  'TEAL',
  'VIOLET',
  'WHITE',
  'YELLOW',
] as const;

export type AttachmentVar = {
  readonly name: string;
  readonly key: string;
  /** Null if the provider removed the var. */
  readonly value: Sealed | null;
  /** The app gets only a part of this value: see `mysqlVars`. */
  readonly isPart?: true;
};

/** Searches all apps, and includes deprovisioned add-ons. */
export function findAddonById(view: View, id: AddonId): Addon | null {
  for (const app of view.apps.values()) {
    const addon = app.addons.get(id);
    if (addon !== undefined) return addon;
  }
  return null;
}

/** All add-ons that are not deprovisioned yet, including those of destroyed apps. */
export function liveAddons(view: View): readonly Addon[] {
  return [...view.apps.values()].flatMap((app) =>
    [...app.addons.values()].filter(({ state }) => state !== 'deprovisioned'),
  );
}

/** Whether the add-on is deprovisioned or being deprovisioned. */
export function isGoing({ state }: Addon): boolean {
  return state === 'deprovisioning' || state === 'deprovisioned';
}

/** The add-on's attachments to live apps. */
export function attachmentsOf(view: View, addon: AddonId): readonly { app: App; attachment: Attachment }[] {
  return [...view.apps.values()].flatMap((app) =>
    app.destroyed ? [] : attachedHere(app, addon).map((attachment) => ({ app, attachment })),
  );
}

export function attachedHere(app: App, addon: AddonId): readonly Attachment[] {
  return [...app.attachments.values()].filter((attachment) => attachment.addon === addon);
}

/**
 * The name of an add-on's var in an app: with prefix `REDIS` and attachment `CACHE`, `REDIS_URL` becomes `CACHE_URL`.
 */
export function varName(prefix: string, attachment: string, key: string): string {
  if (key === prefix) return attachment;
  if (key.startsWith(`${prefix}_`)) return `${attachment}${key.slice(prefix.length)}`;
  return attachment === prefix ? key : `${attachment}_${key}`;
}

/** The config vars that an add-on sets through the given attachments. */
export function varsOf(
  addon: Addon,
  attachments: readonly Pick<Attachment, 'name'>[],
): readonly AttachmentVar[] {
  return attachments.flatMap(({ name }) =>
    [...addon.config].flatMap(([key, value]): readonly AttachmentVar[] => [
      { name: varName(addon.prefix, name, key), key, value },
      ...partNames(addon.service, name).map((part) => ({ name: part, key, value, isPart: true as const })),
    ]),
  );
}

/** All config vars that add-ons manage in an app, including those they removed (null). */
export function attachmentVars(view: View, app: App): ReadonlyMap<string, Sealed | null> {
  const vars = new Map<string, Sealed | null>();
  for (const attachment of app.attachments.values()) {
    const addon = findAddonById(view, attachment.addon);
    for (const { name, value } of addon === null ? [] : varsOf(addon, [attachment])) {
      vars.set(name, value ?? vars.get(name) ?? null);
    }
  }
  return vars;
}

/** Names of the app's existing and pending attachments. */
export function takenNames(app: App): ReadonlySet<string> {
  const coming = [...app.addons.values()].filter(
    ({ state, accepted }) => state === 'provisioning' && !accepted,
  );
  return new Set([
    ...[...app.attachments.values()].map(({ name }) => name),
    ...coming.map(({ attachment }) => attachment.name),
  ]);
}

/**
 * The default attachment name: the prefix or, if that is taken, the service name plus a colour.
 * @param asked the plan as the user named it, which may be that of one of Heroku's add-ons
 */
export function freeAttachmentName(
  app: App,
  prefix: string,
  service: string,
  id: AttachmentId,
  asked: string = service,
): string {
  const taken = takenNames(app);
  const usual = service === ENGINES.mysql.provider ? mysqlAttachmentNames(asked) : [prefix];
  const free = usual.find((name) => !taken.has(name));
  if (free !== undefined) return free;
  const stem = service.toUpperCase().replaceAll('-', '_');
  const first = Number.parseInt(id.slice(0, 4), 16) % COLOURS.length;
  const colours = [...COLOURS.slice(first), ...COLOURS.slice(0, first)];
  const names = colours.map((colour) => `${stem}_${colour}`);
  return names.find((name) => !taken.has(name)) ?? `${stem}_${id.slice(0, 8).toUpperCase()}`;
}

/** A rollback does not change add-ons, so its target must have the app's current attachments. */
export function hasSameAttachments(app: App, release: Release): boolean {
  const { attachments } = release;
  return (
    attachments.size === app.attachments.size &&
    [...attachments.keys()].every((id) => app.attachments.has(id))
  );
}

/** The plan of each add-on in a release, e.g. `acme-redis:mini`. */
export function planNames(release: Release): readonly string[] {
  const plans = new Map([...release.attachments.values()].map(({ addon, plan }) => [addon, plan]));
  return [...plans.values()].sort();
}

/** The request id of the release that attaches a new add-on. */
export function firstAttachRequest(addon: string): string {
  return `attach ${addon}`;
}
