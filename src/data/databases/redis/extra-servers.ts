/*
 * The provider's server takes a new Redis add-on only while it has no other. Each further add-on gets an extra server,
 * which is an app like the provider's. That app's id derives from the add-on's, so nobody else's app can pose as it.
 */
import { ENGINES } from '../../../lib/databases/engines.ts';
import { remembered } from '../../../lib/collections/remembered.ts';
import { PlatformError } from '../../../errors.ts';
import type { AddonId, AppId } from '../../../ids.ts';
import type { Addon } from '../../../ledger/addons/addon-types.ts';
import { liveAddons } from '../../../ledger/addons/attachments.ts';
import type { App } from '../../../ledger/apps/app-types.ts';
import type { View } from '../../../ledger/view.ts';
import { uuidOf } from '../../../lib/names/uuid-of.ts';
import { SERVER_TYPE } from '../../../lib/databases/servers.ts';

/** A failed move destroys its server, and an app's id cannot be used again. */
const SUFFIXES = Array.from({ length: 32 }, (_, attempt) => attempt.toString(16).padStart(2, '0'));

/** Includes destroyed ones. */
export function extraServersOf({ apps }: Pick<View, 'apps'>, addon: AddonId): readonly App[] {
  return serverIds(addon).flatMap((id) => apps.get(id) ?? []);
}

export function extraServerOf(view: Pick<View, 'apps'>, addon: AddonId): App | null {
  return extraServersOf(view, addon).find(({ destroyed }) => !destroyed) ?? null;
}

export function nextServerId({ apps }: Pick<View, 'apps'>, { id, name }: Addon): AppId {
  const free = serverIds(id).find((each) => !apps.has(each));
  if (free !== undefined) return free;
  throw new PlatformError('invalid_params', `"${name}" has failed to move ${SUFFIXES.length} times`, {
    hint: `Destroy it, and bring it back with \`kith backups:restore ${name}\``,
  });
}

export const extraServers = remembered(
  (view: View): readonly { readonly app: App; readonly addon: Addon }[] => {
    return liveAddons(view).flatMap((addon) => {
      const app = addon.service === ENGINES.redis.provider ? extraServerOf(view, addon.id) : null;
      return app === null ? [] : { app, addon };
    });
  },
);

export function isExtraServer(view: View, app: AppId): boolean {
  return extraServers(view).some((each) => each.app.id === app);
}

/** The add-ons on one server of a provider. One that is moving counts for its new server once that is started. */
export function addonsOn(view: View, provider: string, server: AppId | null): readonly Addon[] {
  const extras = extraServers(view);
  const started = extras.filter(({ app }) => app.formation.has(SERVER_TYPE));
  const own = extras.find(({ app }) => app.id === server);
  if (own !== undefined) return started.includes(own) ? [own.addon] : [];
  const away = new Set(started.map(({ addon }) => addon.id));
  return liveAddons(view).filter(({ id, service }) => service === provider && !away.has(id));
}

function serverIds(addon: AddonId): readonly AppId[] {
  const stem = uuidOf('add-on server', addon).slice(0, -2);
  return SUFFIXES.map((suffix) => (stem + suffix) as AppId);
}
