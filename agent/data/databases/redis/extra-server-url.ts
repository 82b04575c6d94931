import { extraServerOf } from '../../../../src/data/databases/redis/extra-servers.ts';
import { PASSWORD_VAR, SERVER_TYPE, serverUrl } from '../../../../src/lib/databases/servers.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { AddonId } from '../../../../src/ids.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type { Addon } from '../../../../src/ledger/addons/addon-types.ts';
import { findAddonById } from '../../../../src/ledger/addons/attachments.ts';
import type { App } from '../../../../src/ledger/apps/app-types.ts';

/**
 * The administrator's URL of the extra server that has an add-on's data, or null if the provider's server has it.
 * During a move both exist, and the add-on's URL decides.
 */
export function extraServerUrl(localPeer: LocalPeer, uuid: AddonId, providerUrl: string): string | null {
  const view = localPeer.view();
  const [addon, app] = [findAddonById(view, uuid), extraServerOf(view, uuid)];
  if (addon === null || app === null || pointsAt(localPeer, addon, providerUrl)) return null;
  return adminUrl(localPeer, app);
}

export function pointsAt(localPeer: LocalPeer, { id, config }: Addon, server: string): boolean {
  const sealed = config.get('REDIS_URL') ?? null;
  return sealed !== null && new URL(localPeer.open(id, 'REDIS_URL', sealed)).host === URL.parse(server)?.host;
}

export function adminUrl(localPeer: LocalPeer, app: App): string {
  const [password, port] = [configVar(localPeer, app, PASSWORD_VAR), app.ports.get(SERVER_TYPE)];
  if (password !== null && port !== undefined) return serverUrl('redis', password, port.number);
  throw new PlatformError('unavailable', `The server "${app.name}" lacks its port or password`, {
    hint: `An admin can mend it with \`kith providers:run kith-redis --app ${app.name}\``,
  });
}

export function configVar(localPeer: LocalPeer, { id, config }: App, key: string): string | null {
  const sealed = config.get(key)?.value ?? null;
  return sealed && localPeer.open(id, key, sealed);
}
