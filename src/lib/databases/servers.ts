import { ALL_ENGINES, ENGINES, type DatabaseEngine, type ServerKind } from './engines.ts';
import type { DynoFact } from '../../facts.ts';
import type { AppId, PeerId, ProcessType } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { SlugRef } from '../../ledger/releases/release-types.ts';
import type { View } from '../../ledger/view.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { INTERNAL_HOST } from '../names/internal-host.ts';
import { dynosByApp } from '../reports/dynos-by-app.ts';
import { SERVER_COMMAND } from './takes-orders.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import type { DynoSize } from '../../dyno-sizes.ts';

/** Every server app has this process type and volume, and these config vars. */
export const SERVER_TYPE = 'server' as ProcessType;
export const SERVER_VOLUME = { name: 'data', path: '/app/data' } as const;
export const PROVIDER_VAR = 'KITH_PROVIDER';
export const PASSWORD_VAR = 'ADMIN_PASSWORD';
export const PASSWORD_BYTES = 32;
/** Only a Redis server that is meant for a single add-on has this var. */
export const POLICY_VAR = 'KITH_MAXMEMORY_POLICY';
/** Marks an extra server in hints. It proves nothing: see `src/data/databases/redis/extra-servers.ts`. */
export const ADDON_VAR = 'KITH_ADDON';

/** Most servers of a single add-on stay nearly empty. So they reserve little, and count with what they use. */
export function soleReservationMiB({ memoryMiB }: DynoSize): number {
  return memoryMiB / 16;
}

/** An admin may also point a provider at an app of their own. */
export function isKithServer({ config, ports }: App): boolean {
  return config.has(PROVIDER_VAR) && config.has(PASSWORD_VAR) && ports.has(SERVER_TYPE);
}

export function servesOneAddon({ config }: App): boolean {
  return config.has(PROVIDER_VAR) && config.get(POLICY_VAR)?.value != null;
}

export function isMarkedExtra({ config }: App): boolean {
  return config.has(ADDON_VAR);
}

/** The entry of a server that has a live copy instead of a follower. Null for all other apps. */
export function markedKind({ config }: Pick<App, 'config'>): ServerKind | null {
  if (!config.has(PROVIDER_VAR)) return null;
  return ALL_ENGINES.find((kind) => !kind.replicates && config.get(kind.markVar)?.value != null) ?? null;
}

/** The provider's name is sealed, so this is undefined for a server that could have a follower, but never had one. */
export function knownEngine(app: App): DatabaseEngine | undefined {
  return markedKind(app)?.engine ?? serverVolume(app)?.replication?.engine;
}

export function followCommand(engine: DatabaseEngine, server?: App): string {
  const flag = server !== undefined && isMarkedExtra(server) ? ` -a ${server.name}` : '';
  return `kith ${ENGINES[engine].topic}:follow${flag}`;
}

/** The value of the provider's `server` setting, which grants full access. */
export function serverUrl(engine: DatabaseEngine, password: string, port: number): string {
  const { urlScheme, adminPath } = ENGINES[engine];
  return `${urlScheme}://kith:${encodeURIComponent(password)}@${INTERNAL_HOST}:${port}${adminPath}`;
}

/** The app behind the URL of a provider or of an add-on. Null if Kith does not run that server. */
export function serverAt({ ports }: Pick<View, 'ports'>, url: URL | null): AppId | null {
  return url?.hostname === INTERNAL_HOST ? (ports.get(Number(url.port))?.app ?? null) : null;
}

export function serverVolume({ volumes }: Pick<App, 'volumes'>): Volume | null {
  return volumes.values().find(({ name }) => name === SERVER_VOLUME.name) ?? null;
}

/** The provider's name is sealed, so this also holds for PostgreSQL without a wish for a follower. */
export function mayServeRedis(app: App, type: ProcessType): boolean {
  if (type !== SERVER_TYPE || !app.config.has(PROVIDER_VAR)) return false;
  return (knownEngine(app) ?? 'redis') === 'redis';
}

/** True for the dynos of all servers that Kith has set up. Any other app can have such a dyno too. */
export function runsServerScript({
  type,
  command,
}: {
  readonly type: ProcessType;
  readonly command: string;
}): boolean {
  return type === SERVER_TYPE && command.startsWith('./start');
}

export function takesOrders(slug: SlugRef | null): boolean {
  return slug?.processTypes[SERVER_TYPE] === SERVER_COMMAND;
}

export type PrimaryDyno = DynoFact & { readonly peer: PeerId };

/** The newest dyno on the volume's peer, in any phase. The follower always runs on another peer. */
export function primaryDyno(app: App, peers: readonly PeerStatus[]): PrimaryDyno | null {
  const volume = serverVolume(app);
  // An admin may point a provider at their own app, whose volume and type can have any name.
  const isHolder = (peer: PeerId): boolean => volume === null || peer === writerOf(volume);
  const dynos = peers.flatMap(({ peer, verdict, facts }) =>
    facts === null || verdict === 'down' || verdict === 'gone' || !isHolder(peer)
      ? []
      : (dynosByApp(facts).get(app.id) ?? []).map((dyno) => ({ ...dyno, peer })),
  );
  const served = dynos.filter(({ type }) => app.ports.has(type)).sort((a, b) => a.since - b.since);
  return served.findLast(({ phase }) => phase === 'up') ?? served.at(-1) ?? null;
}

export function isOpen({ phase, replica }: DynoFact): boolean {
  return phase === 'up' && replica?.isOpen !== false;
}
