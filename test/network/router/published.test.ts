import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { rangeKey } from '../../../src/ledger/published-ports/port-range.ts';
import { proxyHeader } from '../../../src/network/routing/published/proxy-header.ts';
import type { PublishedRoute, RouteTarget } from '../../../src/network/routing/table.ts';
import { eventually } from '../../helpers/eventually.ts';
import { rawDyno } from './helpers/dynos.ts';
import { ask, dial, endOf, ownHost, routePort } from './helpers/ports.ts';
import {
  APP,
  PATIENT,
  routeApp,
  startRouter,
  tableOf,
  target,
  type TestRouter,
} from './helpers/test-router.ts';

const PORT = 18_053;
/** Each router has its own address, as on separate hosts. */
const [NEAR, FAR] = [ownHost(), ownHost()];
let near: TestRouter;
let far: TestRouter;

beforeAll(async () => {
  const settings = { ...PATIENT, connectionsPerPortMax: 4, portRetryMs: 50, takenGraceMs: 100 };
  [near, far] = await Promise.all([
    startRouter(settings, { host: NEAR }),
    startRouter(PATIENT, { host: FAR }),
  ]);
});

afterAll(async () => {
  await Promise.all([near, far].map((router) => router[Symbol.asyncDispose]()));
});

async function publish(router: TestRouter, up: readonly RouteTarget[], fields: Partial<PublishedRoute> = {}) {
  const range = { protocol: 'tcp', first: PORT, count: 1, hasProxyProtocol: false, addresses: [] } as const;
  const route = { ...routePort(up), ...range, ...fields };
  const published = { [rangeKey(route)]: route };
  const members = [near.peer, far.peer];
  await router.handle.setTable(
    tableOf(routeApp([]), { self: router.peer, members, published, sleepers: [APP] }),
  );
  return await eventually(() => {
    const report = router.handle.published?.ranges[rangeKey(route)];
    return report?.count === route.count ? report : undefined;
  });
}

/** Publishes a dyno of `far` on both routers. */
async function publishFar(port: number, fields: Partial<PublishedRoute> = {}): Promise<void> {
  const local = target({ port });
  await publish(far, [local], fields);
  await publish(near, [{ ...local, local: false, peer: far.peer, port: far.handle.proxyPort }], fields);
}

/** Answers each datagram with its name and the datagram. */
async function udpDyno(name: string, host = '127.0.0.1', port = 0): Promise<UdpSocket> {
  const socket = createSocket('udp4');
  socket.on('message', (data, from) => socket.send([name, data], from.port, from.address));
  await once(socket.bind(port, host), 'listening');
  return socket;
}

/** A connected socket, which accepts replies only from the address that it asked. */
async function udpClient(host: string, port = PORT): Promise<UdpSocket> {
  const socket = createSocket('udp4');
  socket.connect(port, host);
  await once(socket, 'connect');
  return socket;
}

async function exchange(client: UdpSocket, text: string): Promise<string> {
  client.send(text);
  const [reply] = (await once(client, 'message')) as [Buffer];
  return reply.toString('latin1');
}

test('both routers pass TCP to the dyno, after a PROXY header if that is on', async () => {
  await using dyno = await rawDyno((socket) => void socket.pipe(socket));
  await publishFar(dyno.port);
  expect([await ask(NEAR, 'a', PORT), await ask(FAR, 'b', PORT)]).toEqual(['a', 'b']);
  await publishFar(dyno.port, { hasProxyProtocol: true });
  const socket = await dial(NEAR, PORT);
  const client = { address: socket.localAddress ?? '', port: socket.localPort ?? 0 };
  const header = proxyHeader('tcp', client, { address: NEAR, port: PORT });
  expect(await buffer(socket.end('c'))).toEqual(Buffer.concat([header, Buffer.from('c')]));
});

test('one client gets half of the connections of a port', async () => {
  await using dyno = await rawDyno((socket) => void socket.write('hello'));
  await publish(near, [target({ port: dyno.port })], { first: PORT + 10 });
  const open = [await dial(NEAR, PORT + 10), await dial(NEAR, PORT + 10)];
  await Promise.all(open.map((socket) => once(socket, 'data')));
  expect(await endOf(await dial(NEAR, PORT + 10))).toBe('broken');
  for (const socket of open) socket.resetAndDestroy();
});

test('a UDP flow waits for its dyno, wakes the app, and follows the dyno to another host', async () => {
  await using here = await udpDyno('here:');
  await using there = await udpDyno('there:');
  await publish(near, [], { protocol: 'udp' });
  await using client = await udpClient(NEAR);
  const woken = new Promise((resolve) => near.handle.onActivity(resolve));
  const first = exchange(client, '1');
  expect(await woken).toEqual([APP]);
  await publish(near, [target({ port: here.address().port })], { protocol: 'udp' });
  expect(await first).toBe('here:1');
  await publishFar(there.address().port, { protocol: 'udp' });
  const large = 'x'.repeat(60_000);
  expect([await exchange(client, ''), await exchange(client, large)]).toEqual(['there:', `there:${large}`]);
  await using other = await udpClient(NEAR);
  expect(await Promise.all([exchange(client, '2'), exchange(other, '3')])).toEqual(['there:2', 'there:3']);
});

test('each port of a range reaches its own inside port', async () => {
  const host = ownHost();
  await using dynos = new AsyncDisposableStack();
  dynos.use(await udpDyno('first:', host, 19_000));
  dynos.use(await udpDyno('second:', host, 19_001));
  await publish(near, [target({ host, port: 19_000 })], { protocol: 'udp', count: 2 });
  await using client = await udpClient(NEAR, PORT + 1);
  expect(await exchange(client, 'a')).toBe('second:a');
});

test('reports a port that another program has, and takes it once it is free', async () => {
  const other = createServer().listen(PORT + 20, NEAR);
  await once(other, 'listening');
  expect(await publish(near, [], { first: PORT + 20 })).toMatchObject({
    open: [],
    failures: [{ address: NEAR, code: 'EADDRINUSE', numbers: [PORT + 20] }],
  });
  other.close();
  await eventually(() => near.handle.published?.ranges[`${PORT + 20}/tcp`]?.open.includes(NEAR));
});

test('a new router takes over TCP and UDP ports, and open connections continue', async () => {
  await using tcp = await rawDyno((socket) => void socket.pipe(socket));
  await using udp = await udpDyno('udp:');
  const range = { first: PORT + 30, count: 1, hasProxyProtocol: false, addresses: [] };
  const published = {
    [`${range.first}/tcp`]: { ...routePort([target({ port: tcp.port })]), ...range, protocol: 'tcp' },
    [`${range.first}/udp`]: {
      ...routePort([target({ port: udp.address().port })]),
      ...range,
      protocol: 'udp',
    },
  } as const;
  await near.handle.setTable(tableOf(routeApp([]), { published }));
  await eventually(() => near.handle.published?.ranges[`${range.first}/udp`]);
  const open = await dial(NEAR, range.first);
  await using client = await udpClient(NEAR, range.first);
  expect(await exchange(client, '1')).toBe('udp:1');
  await near.handle[Symbol.asyncDispose]();
  // Another number of processes needs a new router. It has no table yet except for the inherited one.
  await near.reopen(2);
  expect(await exchange(client, '2')).toBe('udp:2');
  expect(await ask(NEAR, 'new', range.first)).toBe('new');
  expect(String(await buffer(open.end('old')))).toBe('old');
});

test('refuses clients that the port does not admit, also in a UDP flow that has begun', async () => {
  await using dyno = await rawDyno((socket) => void socket.pipe(socket));
  const [open, closed] = [
    { allow: [['127.0.0.0/8']], deny: [] },
    { allow: [['192.0.2.0/24']], deny: [] },
  ];
  await publishFar(dyno.port, { first: PORT + 60, access: open });
  expect(await ask(NEAR, 'a', PORT + 60)).toBe('a');
  await publishFar(dyno.port, { first: PORT + 60, access: closed });
  expect(await dial(NEAR, PORT + 60).then(endOf, () => 'broken')).toBe('broken');

  await using server = await udpDyno('dyno ');
  await using client = await udpClient(NEAR, PORT + 60);
  const route = { protocol: 'udp', first: PORT + 60 } as const;
  const up = [target({ port: server.address().port })];
  await publish(near, up, { ...route, access: open });
  expect(await exchange(client, 'one')).toBe('dyno one');
  await publish(near, up, { ...route, access: closed });
  await new Promise((resolve) => client.send('refused', resolve));
  await publish(near, up, { ...route, access: closed });
  await publish(near, up, { ...route, access: open });
  expect(await exchange(client, 'two')).toBe('dyno two');
});
