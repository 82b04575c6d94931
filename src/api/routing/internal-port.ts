import { notFound, PlatformError } from '../../errors.ts';
import { INTERNAL_HOST } from '../../lib/names/internal-host.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { InternalPort } from '../../ledger/internal-ports/port-types.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { appRef, type AppRef } from '../app.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { REPLICATION_TYPE } from '../../lib/databases/takes-orders.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { followCommand } from '../../lib/databases/servers.ts';
import { dynosByApp } from '../../lib/reports/dynos-by-app.ts';

/** A process type that every dyno in the cluster can reach over TCP. */
export type InternalPortResource = {
  readonly app: AppRef;
  readonly type: string;
  readonly number: number;
  /** The address to use in config vars. It is the same on every peer. */
  readonly address: string;
  /** How many dynos are listening, and how many the formation specifies. */
  readonly dynos: { readonly up: number; readonly wanted: number };
  readonly created_at: string;
};

export function internalPortResource(
  app: App,
  port: InternalPort,
  peers: readonly PeerStatus[],
): InternalPortResource {
  const { type, number, openedAt } = port;
  const served = replicatedBy(app, type)?.mount?.type ?? type;
  return {
    app: appRef(app),
    type,
    number,
    address: `${INTERNAL_HOST}:${number}`,
    dynos: { up: listening(app, served, peers), wanted: app.formation.get(served)?.quantity ?? 0 },
    created_at: isoTime(openedAt),
  };
}

/** Sorted by process type. */
export function portsOf(app: App): readonly InternalPort[] {
  return [...app.ports.values()].sort((a, b) => (a.type < b.type ? -1 : 1));
}

export function mustFindInternalPort(app: App, type: string): InternalPort {
  const found = portsOf(app).find((port) => port.type === type);
  if (found !== undefined) return found;
  throw notFound(
    'port',
    `Process type "${type}" of "${app.name}" has no internal port.`,
    'List internal ports with `kith ports`',
  );
}

/** @throws PlatformError `conflict` if a follower depends on the port */
export function mustNotServeFollower(app: App, type: string): void {
  const { replication, roles } = replicatedBy(app, type) ?? {};
  if (replication === undefined || (!replication.isOn && roles?.follower == null)) return;
  throw new PlatformError(
    'conflict',
    `Cannot change the port "${type}" of "${app.name}": its follower needs it`,
    {
      hint: `To remove the follower, run \`${followCommand(replication.engine, app)} --off\``,
    },
  );
}

/** The volume whose follower reaches its primary through this port. */
function replicatedBy(app: App, type: string): Volume | undefined {
  return type === REPLICATION_TYPE ? app.volumes.values().find(({ replication }) => replication) : undefined;
}

/** Counts the listening dynos. One that started before the internal port was opened is up, but has no port. */
function listening(app: App, type: string, peers: readonly PeerStatus[]): number {
  return peers
    .filter(({ verdict }) => verdict !== 'down' && verdict !== 'gone')
    .flatMap(({ facts }) => (facts && dynosByApp(facts).get(app.id)) ?? [])
    .filter((dyno) => dyno.type === type && dyno.phase === 'up' && dyno.port !== null)
    .filter(({ replica }) => replica?.role !== 'follower').length;
}
