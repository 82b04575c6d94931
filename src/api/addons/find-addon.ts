import { serviceForHeroku } from '../../lib/databases/heroku-names.ts';
import { notFound, PlatformError } from '../../errors.ts';
import type { AddonId } from '../../ids.ts';
import type { Addon, Attachment } from '../../ledger/addons/addon-types.ts';
import { liveAddons } from '../../ledger/addons/attachments.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { View } from '../../ledger/view.ts';
import { attachmentsIn } from './addon.ts';

/**
 * Finds the add-ons that match an id, a name, or one of the app's attachments, services (`acme-redis`) or plans
 * (`acme-redis:mini`).
 * @param app the app to search; if null, only ids, names and `APP::ATTACHMENT` match
 */
export function resolveAddons(view: View, app: App | null, name: string): readonly Addon[] {
  const all = liveAddons(view);
  const exact = all.filter((addon) => addon.id === name.toLowerCase() || addon.name === name);
  if (exact.length > 0) return exact;
  if (app === null) {
    const [appName = '', attachmentName] = name.split('::', 2);
    const id = view.names.get(appName);
    const named = id === undefined ? undefined : view.apps.get(id);
    if (named === undefined || attachmentName === undefined) return [];
    return resolveAddons(view, named, attachmentName);
  }
  const attached = attachmentsNamed(app, name);
  const found = all.filter(({ id }) => attached.some(({ addon }) => addon === id));
  if (found.length > 0) return found;
  const here = new Set([...attachmentsIn(app).map(({ addon }) => addon), ...app.addons.keys()]);
  const meant = view.providers.get(name)?.manifest == null ? serviceForHeroku(name) : name;
  return all.filter(
    ({ id, service, plan }) => here.has(id) && (service === meant || `${service}:${plan}` === name),
  );
}

/** As on Heroku, `DATABASE_URL` also names the attachment `DATABASE`. */
function attachmentsNamed(app: App, name: string): readonly Attachment[] {
  const [all, wanted] = [attachmentsIn(app), name.toUpperCase()];
  const exact = all.filter((each) => each.name === wanted);
  return exact.length > 0 ? exact : all.filter((each) => `${each.name}_URL` === wanted);
}

/** @throws PlatformError `not_found`, or `multiple_matches` if the name is ambiguous */
export function mustFindAddon(view: View, app: App | null, name: string): Addon {
  const found = resolveAddons(view, app, name);
  const [only] = found;
  if (only !== undefined && found.length === 1) return only;
  if (only === undefined) throw noAddon(name);
  throw new PlatformError(
    'multiple_matches',
    `"${name}" could be ${found.map((addon) => addon.name).join(' or ')}.`,
    {
      resource: 'add_on',
      hint: "Use the add-on's unique name. See `addons`",
    },
  );
}

export function noAddon(name: string): PlatformError {
  return notFound('add_on', `Couldn't find the add-on "${name}".`, 'List add-ons with `kith addons --all`');
}

/** Finds attachments by id, by name within `app`, or by the add-on they attach. */
export function resolveAttachments(
  view: View,
  app: App | null,
  name: string,
): readonly { readonly app: App; readonly attachment: Attachment }[] {
  const apps = app === null ? [...view.apps.values()].filter(({ destroyed }) => !destroyed) : [app];
  const all = apps.flatMap((each) => attachmentsIn(each).map((attachment) => ({ app: each, attachment })));
  const exact = all.filter(({ attachment }) => attachment.id === name.toLowerCase());
  if (exact.length > 0) return exact;
  if (app !== null) {
    const named = attachmentsNamed(app, name).map((attachment) => ({ app, attachment }));
    if (named.length > 0) return named;
  }
  const addons = new Set<AddonId>(resolveAddons(view, app, name).map(({ id }) => id));
  return all.filter(({ attachment }) => addons.has(attachment.addon));
}

/**
 * @param isVisible whether the caller may see an attachment; others are ignored
 * @throws PlatformError `not_found` or `multiple_matches`
 */
export function mustFindAttachment(
  view: View,
  app: App | null,
  name: string,
  isVisible: (app: App, attachment: Attachment) => boolean,
): { readonly app: App; readonly attachment: Attachment } {
  const found = resolveAttachments(view, app, name).filter((each) => isVisible(each.app, each.attachment));
  const [only] = found;
  if (only !== undefined && found.length === 1) return only;
  if (only === undefined) {
    throw new PlatformError('not_found', `Couldn't find the add-on attachment "${name}".`, {
      resource: 'add_on attachment',
      hint: 'List attachments with `kith addons`',
    });
  }
  const names = found.map((each) => `${each.app.name}::${each.attachment.name}`).join(' or ');
  throw new PlatformError('multiple_matches', `"${name}" could be ${names}.`, {
    resource: 'add_on attachment',
    hint: 'Specify one attachment by name',
  });
}
