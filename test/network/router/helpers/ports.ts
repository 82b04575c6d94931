import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import type { DynoId } from '../../../../src/ids.ts';
import type { InternalPortRoute, RouteTable, RouteTarget } from '../../../../src/network/routing/table.ts';
import type { PortReport } from '../../../../src/interfaces/router.ts';
import { eventually } from '../../../helpers/eventually.ts';
import type { TestDyno } from './dynos.ts';
import { APP, routeApp, startRouter, tableOf, target, type TestRouter } from './test-router.ts';

export const NUMBER = 61_234;
/** Whether the dyno runs on the router's peer or on another one. A database's bytes take another path in the router. */
export const WHERE = ['local', 'far', 'local database', 'far database'] as const;

/** Returns a random loopback address, like the private one that each peer has. */
export function ownHost(): string {
  return `127.${randomInt(64, 128)}.${randomInt(256)}.${randomInt(1, 255)}`;
}

export function routePort(
  up: readonly RouteTarget[],
  fields: Partial<InternalPortRoute> = {},
): InternalPortRoute {
  return { app: APP, type: 'server', wanted: 1, starting: false, up, ...fields };
}

/** A table in which `port` is open, and nothing is served over HTTP. */
export function portTable(
  host: string,
  port: InternalPortRoute,
  fields: Partial<RouteTable> = {},
): RouteTable {
  const local = port.up.filter((each) => each.local);
  return tableOf(routeApp([]), {
    internalHost: host,
    ports: { [NUMBER]: port },
    localDynos: Object.fromEntries(local.map((each) => [each.dyno, { host: each.host, port: each.port }])),
    ...fields,
  });
}

/** The route that other peers use for a dyno on `far`. */
export function farTarget(far: TestRouter, dyno: TestDyno, fields: Partial<RouteTarget> = {}): RouteTarget {
  const port = far.handle.proxyPort;
  return target({ dyno: `dyno-${dyno.port}` as DynoId, peer: far.peer, local: false, port, ...fields });
}

/** Opens an internal port for a local or remote dyno. Returns the listen address. */
export async function openInternalPort(
  parts: AsyncDisposableStack,
  where: (typeof WHERE)[number],
  dyno: TestDyno,
): Promise<string> {
  const near = parts.use(await startRouter());
  const isDatabase = where.endsWith('database');
  if (where.startsWith('far')) return await linkPort(near, parts.use(await startRouter()), dyno, isDatabase);
  const host = ownHost();
  const local = target({ port: dyno.port });
  await listenAt(near, portTable(host, routePort([local], isDatabase ? { writer: local.peer } : {})));
  return host;
}

/** Opens an internal port on `near` for a dyno on `far`. Returns the listen address. */
export async function linkPort(
  near: TestRouter,
  far: TestRouter,
  dyno: TestDyno,
  isDatabase = false,
): Promise<string> {
  const members = [near.peer, far.peer];
  const host = ownHost();
  const fields = isDatabase ? { writer: far.peer } : {};
  const here = routePort([target({ port: dyno.port })], fields);
  await far.handle.setTable(portTable(ownHost(), here, { self: far.peer, members }));
  await listenAt(
    near,
    portTable(host, routePort([farTarget(far, dyno)], fields), { self: near.peer, members }),
  );
  return host;
}

/** Sends the table, and waits until the router listens on its ports. */
export async function listenAt(router: TestRouter, table: RouteTable): Promise<void> {
  let report: PortReport = { listening: [], failed: [] };
  router.handle.onPorts((latest) => (report = latest));
  await router.handle.setTable(table);
  const numbers = Object.keys(table.ports ?? {});
  await eventually(() => numbers.every((number) => report.listening.includes(Number(number))));
}

/** @throws if the connection is refused */
export async function dial(host: string, number = NUMBER): Promise<Socket> {
  const socket = connect({ host, port: number, allowHalfOpen: true });
  const { promise, resolve, reject } = Promise.withResolvers<Socket>();
  socket.once('connect', () => resolve(socket));
  // A router at its limit can reset the connection before `connect` fires.
  socket.on('error', (error: NodeJS.ErrnoException) =>
    error.code === 'ECONNREFUSED' ? reject(error) : resolve(socket),
  );
  return await promise;
}

/** Sends the text, half-closes the connection and returns the whole reply. */
export async function ask(host: string, text: string, number = NUMBER): Promise<string> {
  const socket = await dial(host, number);
  socket.end(text);
  return (await buffer(socket)).toString();
}

/** Waits for the connection to close and reports whether it ended cleanly. */
export async function endOf(socket: Socket): Promise<'ended' | 'broken'> {
  let isBroken = false;
  socket.on('error', () => (isBroken = true));
  socket.on('end', () => socket.end());
  socket.resume();
  if (!socket.destroyed) await once(socket, 'close').catch(() => (isBroken = true));
  return isBroken || !socket.readableEnded ? 'broken' : 'ended';
}
