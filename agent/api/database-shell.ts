/*
 * A database shell is a one-off dyno of the user's app, with that app's rights and log. If the app cannot supply the
 * client, the dyno runs on the slug of the database's server. That holds only Kith's public scripts, and it or its
 * stack has the matching client. The server's config vars and volume stay out of reach.
 */
import type { BodyOf } from '../../src/api/endpoint.ts';
import type { dynoEndpoints } from '../../src/api/endpoints/dynos.ts';
import { primaryDyno, serverAt } from '../../src/lib/databases/servers.ts';
import { bundledScripts } from '../../src/lib/databases/bundled-scripts.ts';
import type { LocalPeer, OneOffRequest } from '../../src/interfaces/local-peer.ts';
import { serverKind } from '../../src/lib/databases/engines.ts';
import type { Addon } from '../../src/ledger/addons/addon-types.ts';
import { findAddonById } from '../../src/ledger/addons/attachments.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import { currentSlug } from '../../src/ledger/releases/current-release.ts';
import type { ApiRequest } from './api.ts';

type Shell = NonNullable<BodyOf<typeof dynoEndpoints.create>['database_shell']>;

/** Chooses the code and the host for a command that needs the client of an add-on's server. */
export function placeShell(request: ApiRequest, wanted: OneOffRequest, shell: Shell): OneOffRequest {
  const { localPeer } = request.api;
  const addon = attachedAddon(localPeer, request.app(), shell.addon);
  const server = addon && serverOf(localPeer, addon);
  if (server === null || bundledScripts(server) === null) return wanted;
  // Without Docker, the server's host may be the only one that has the client.
  const primary = primaryDyno(server, localPeer.peers())?.peer;
  const hosts = localPeer.peers().toSorted((a, b) => Number(b.peer === primary) - Number(a.peer === primary));
  const peers = hosts.map(({ peer }) => peer);
  const slug = currentSlug(request.app());
  return slug !== null &&
    slug.format !== 'image' &&
    serverKind(addon?.service ?? null)?.hasShellInStack !== false
    ? { ...wanted, peers }
    : { ...wanted, server: server.id, peers };
}

function attachedAddon(localPeer: LocalPeer, app: App, id: string): Addon | null {
  const attachment = app.attachments.values().find(({ addon }) => addon === id);
  return attachment === undefined ? null : findAddonById(localPeer.view(), attachment.addon);
}

/** Null unless Kith runs the add-on's server. */
export function serverOf(localPeer: LocalPeer, addon: Addon): App | null {
  const view = localPeer.view();
  const key = `${addon.prefix}_URL`;
  const sealed = addon.config.get(key) ?? null;
  const server = sealed && serverAt(view, URL.parse(localPeer.open(addon.id, key, sealed)));
  return server === null ? null : (view.apps.get(server) ?? null);
}
