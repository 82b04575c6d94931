import { ALL_ENGINES, ENGINES } from '../../lib/databases/engines.ts';
import type { Addons } from '../../interfaces/addons.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { View } from '../../ledger/view.ts';
import { liveApps } from '../app.ts';
import { serverStatus, type Server } from './server-status.ts';
import type { UsedServer } from './status-types.ts';
import { SERVER_TYPE, serverVolume } from '../../lib/databases/servers.ts';
import { PlatformError } from '../../errors.ts';
import type { AppId } from '../../ids.ts';
import { addonsOn, extraServers } from '../../data/databases/redis/extra-servers.ts';
import type { App } from '../../ledger/apps/app-types.ts';

export type WatchedServer = Server & UsedServer;

/** A provider's address is sealed, so the view alone does not say which app serves it. */
export type ServerApps = Pick<Addons, 'serverApp'>;

/** The database servers that Kith runs. */
export function watchedServers(
  view: View,
  peers: readonly PeerStatus[],
  addons: ServerApps,
): readonly WatchedServer[] {
  const started = extraServers(view).filter(({ app }) => app.formation.has(SERVER_TYPE));
  return [
    ...ALL_ENGINES.map((kind) => ({ ...kind, id: serverAppOf(addons, kind.provider) })),
    ...started.map(({ app }) => ({ ...ENGINES.redis, id: app.id })),
  ].flatMap(({ engine, provider, id }) => {
    const app = id === null ? undefined : view.apps.get(id);
    const volume = app && serverVolume(app);
    if (app === undefined || volume?.mount?.type !== SERVER_TYPE) return [];
    const server = { engine, app, volume };
    return { ...server, status: serverStatus(view, peers, server), users: usersOf(view, provider, app.id) };
  });
}

/** Whether the app is the server, or has one of its databases. */
export function concerns({ status, users }: UsedServer, app: string): boolean {
  return status.app.id === app || users.some(({ id }) => id === app);
}

/** `doctor` and notifications must work on a peer that still waits for the key. */
function serverAppOf(addons: ServerApps, provider: string): AppId | null {
  try {
    return addons.serverApp(provider);
  } catch (error) {
    if (error instanceof PlatformError && error.code === 'unavailable') return null;
    throw error;
  }
}

function usersOf(view: View, provider: string, server: AppId): UsedServer['users'] {
  const addons = new Set(addonsOn(view, provider, server).map(({ id }) => id));
  return liveApps(view).filter(({ attachments }) =>
    attachments.values().some(({ addon }) => addons.has(addon)),
  );
}

/** The apps that have a database on the server. */
export function clientsOf(view: View, servers: readonly WatchedServer[], server: AppId): readonly App[] {
  const users = servers.find(({ app }) => app.id === server)?.users ?? [];
  return users.flatMap(({ id }) => view.apps.get(id as AppId) ?? []);
}
