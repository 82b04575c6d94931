/* These tests run the router's parts in this process, to choose a client's address and the moment of a new table. */
import { EventEmitter, once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { setImmediate as turn } from 'node:timers/promises';
import dnsPacket from 'dns-packet';
import { expect, onTestFinished, test, vi } from 'vitest';
import { takeShortcut } from '../../../agent/network/router/clients/take-shortcut.ts';
import { createCore } from '../../../agent/network/router/create-core.ts';
import { FlowFinder } from '../../../agent/network/router/ports/open/flow-finder.ts';
import { NameServer } from '../../../agent/network/router/ports/open/name-server.ts';
import { ServiceDatagrams } from '../../../agent/network/router/ports/open/service-datagrams.ts';
import { PortConnection } from '../../../agent/network/router/ports/port-connection.ts';
import { UdpPort } from '../../../agent/network/router/ports/published/udp-port.ts';
import { DEFAULT_SETTINGS } from '../../../agent/network/router/settings.ts';
import type { PeerId } from '../../../src/ids.ts';
import { ANY_PORT } from '../../../src/ledger/groups/group-types.ts';
import { openPortKey } from '../../../src/network/routing/ports/open-services.ts';
import type { RouteTable } from '../../../src/network/routing/table.ts';
import { rawDyno } from './helpers/dynos.ts';
import { NUMBER, portTable, routePort } from './helpers/ports.ts';
import { APP, routeApp, tableOf, target } from './helpers/test-router.ts';

const KEY = { tag: 'internal', number: NUMBER } as const;
const [NEIGHBOUR, OTHER_DYNO, STRANGER, SERVICE] = ['192.0.2.1', '192.0.2.2', '192.0.2.3', '192.0.2.4'];

function coreWith(table: RouteTable) {
  const settings = { ...DEFAULT_SETTINGS, connectMs: 3_600_000 };
  const core = createCore({ dir: '', settings, tell() {} } as never);
  core.routes.setTable(table);
  return core;
}

/** Only the dyno at `neighbour` shares a network with the service `db`. */
function withService(neighbour = NEIGHBOUR): RouteTable {
  const clients = {
    [OTHER_DYNO]: { names: {}, routes: {}, neighbours: [] },
    [neighbour]: { names: { db: SERVICE }, routes: { [SERVICE]: 'db' }, neighbours: [APP] },
  };
  const services = { db: { ...routePort([]), group: 'shop', port: ANY_PORT } };
  return tableOf(routeApp([]), { services, open: { clients } as never });
}

class FakeUdpSocket extends EventEmitter {
  readonly sent: Buffer[] = [];
  address = () => ({ address: SERVICE, port: 1 });
  getSendQueueSize = () => 0;
  send = (data: Buffer) => this.sent.push(data);

  async receive(data: Buffer, address: string): Promise<void> {
    this.emit('message', data, { address, port: 1 });
    await turn();
  }
}

/** The router has just begun to connect a client to a database's primary. */
async function connectingClient() {
  const server = await rawDyno((socket) => void socket.write('hello'));
  onTestFinished(async () => server[Symbol.asyncDispose]());
  const primary = target({ port: server.port });
  const tableWith = (writer: PeerId) => portTable('127.0.0.1', routePort([primary], { writer }));
  const core = coreWith(tableWith(primary.peer));
  const accepted = Promise.withResolvers<Socket>();
  const listener = await rawDyno(accepted.resolve);
  onTestFinished(async () => listener[Symbol.asyncDispose]());
  const client = connect(listener.port, '127.0.0.1').on('error', () => {});
  onTestFinished(() => void client.destroy());
  const socket = await accepted.promise;
  new PortConnection(core, KEY, socket.pause(), { onFailure() {}, onClose() {} }).next();
  return { client, socket, primary, setWriter: (writer: PeerId) => core.routes.setTable(tableWith(writer)) };
}

test("cuts a database's clients once another host is its primary", async () => {
  const { client, socket, primary, setWriter } = await connectingClient();
  await once(client, 'data');
  setWriter(primary.peer);
  expect(socket.destroyed).toBe(false);
  setWriter('successor' as PeerId);
  expect(socket.destroyed).toBe(true);
});

test('cuts a client whose primary is replaced while it connects', async () => {
  const { client, socket, setWriter } = await connectingClient();
  setWriter('successor' as PeerId);
  await new Promise((resolve) => client.once('data', resolve).once('close', resolve));
  expect([client.bytesRead, socket.destroyed]).toEqual([0, true]);
});

test('another router cannot reach a dyno that has left the route of a port', () => {
  const former = target({ port: 1 });
  const table = portTable('127.0.0.1', routePort([former]));
  const { ports, routes } = coreWith(table);
  expect(ports.localTarget({ key: KEY, dyno: former.dyno })).not.toBeNull();
  routes.setTable({ ...table, ports: { [NUMBER]: routePort([]) } });
  expect(ports.localTarget({ key: KEY, dyno: former.dyno })).toBeNull();
});

test('a client outside the home gets no shortcut to a private name', () => {
  const core = coreWith(tableOf(routeApp([target({ port: 1 })]), { privateSuffixes: ['localhost'] }));
  const request = Buffer.from('GET / HTTP/1.1\r\nHost: blog.localhost\r\n\r\n');
  const asksForConnection = (address: string) => {
    using pool = vi.spyOn(core.pools, 'of');
    takeShortcut(core, { caller: { address, client: address } } as never, null as never, request);
    return pool.mock.calls.length > 0;
  };
  expect(['10.0.0.1', '203.0.113.9'].map(asksForConnection)).toEqual([true, false]);
});

test("only a neighbour may connect to a service's unlisted port", () => {
  const { ports } = coreWith(withService());
  const key = openPortKey('db', 'tcp', 80);
  expect([NEIGHBOUR, OTHER_DYNO, STRANGER].filter((client) => ports.admits(key, client))).toEqual([
    NEIGHBOUR,
  ]);
});

test("only a neighbour learns a service's address", async () => {
  const socket = new FakeUdpSocket();
  new NameServer(coreWith(withService())).serve(socket as never);
  const query = dnsPacket.encode({ type: 'query', questions: [{ type: 'A', name: 'db' }] });
  for (const client of [NEIGHBOUR, OTHER_DYNO, STRANGER]) await socket.receive(query, client);
  expect(socket.sent.map((response) => dnsPacket.decode(response).answers?.length)).toEqual([1, 0, 0]);
});

test("a UDP flow stops in both directions once its client is not the service's neighbour", async () => {
  using _ = vi.spyOn(FlowFinder.prototype, 'find').mockResolvedValue({ host: SERVICE, port: 53 });
  using toService = vi.spyOn(UdpPort.prototype, 'send').mockReturnValue();
  const [core, socket] = [coreWith(withService()), new FakeUdpSocket()];
  new ServiceDatagrams(core, socket as never).serve();
  onTestFinished(() => void socket.emit('close'));
  for (const neighbour of [OTHER_DYNO, NEIGHBOUR]) {
    core.routes.setTable(withService(neighbour));
    await socket.receive(Buffer.from('question'), OTHER_DYNO);
    toService.mock.lastCall?.[0].reply(Buffer.from('answer'));
    expect([toService.mock.calls.length, socket.sent.length]).toEqual([1, 1]);
  }
});
