import { PASSWORD_VAR, SERVER_TYPE, serverAt, serverUrl } from '../../../../src/lib/databases/servers.ts';
import type { AddonId } from '../../../../src/ids.ts';
import type { AddonConfig } from '../../../../src/interfaces/addon-provider.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type { Addon } from '../../../../src/ledger/addons/addon-types.ts';
import { findAddonById, isGoing } from '../../../../src/ledger/addons/attachments.ts';
import { hasExposedConfig, type OwnServer } from '../../../../src/ledger/thefts/password-duties.ts';
import { closedBy } from '../../../../src/ledger/volumes/recovery.ts';
import type { AddressHere } from '../address-here.ts';
import { startInServer } from '../server-dyno.ts';
import { mendLogins } from './mend-logins.ts';
import type { Wanted } from './mending-types.ts';

export type MendParts = {
  readonly localPeer: LocalPeer;
  readonly addons: { configOf(addon: Addon): AddonConfig };
  readonly here: AddressHere;
};

/** Makes the logins on a server match the ledger. Returns the add-ons that the server has, and what was wanted for each. */
export async function mendServer(
  parts: MendParts,
  server: OwnServer,
  signal: AbortSignal,
): Promise<ReadonlyMap<AddonId, Wanted>> {
  const asked = new Map<AddonId, Wanted>();
  await mendLogins(server.kind.engine, {
    url: adminUrlOf(parts, server),
    here: parts.here,
    dyno: { start: (...program) => startInServer(parts.localPeer, server.app.id, program) },
    wanted: (id) => {
      const now = wantedLogin(parts, server, id);
      asked.set(id, now);
      return now;
    },
    signal,
  });
  return asked;
}

export function wantedLogin(parts: MendParts, { app }: OwnServer, id: AddonId): Wanted {
  const view = parts.localPeer.view();
  const addon = findAddonById(view, id);
  // This peer may not have heard of a new add-on yet.
  if (addon === null || addon.state === 'provisioning') return 'unknown';
  if (isGoing(addon)) return 'none';
  if (addon.rotation !== null || hasExposedConfig(view, addon) || closedBy(view, id) !== undefined)
    return 'later';
  const url = urlOf(parts, addon);
  const home = serverAt(view, url);
  if (url === null || home === null) return 'unknown';
  // Any user's app can pose as a server, so only the one in the URL gets the password.
  return home === app.id ? url : 'none';
}

export function adminUrlOf({ localPeer }: MendParts, { app, kind, password }: OwnServer): string {
  const plain = localPeer.open(app.id, PASSWORD_VAR, password);
  return serverUrl(kind.engine, plain, app.ports.get(SERVER_TYPE)?.number ?? 0);
}

export function urlOf({ addons }: MendParts, addon: Addon): URL | null {
  return URL.parse(Object.values(addons.configOf(addon))[0] ?? '');
}
