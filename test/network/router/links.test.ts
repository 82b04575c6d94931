import { rmSync } from 'node:fs';
import { once } from 'node:events';
import { connect, createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { afterAll, beforeEach, expect, test } from 'vitest';
import type { DynoId } from '../../../src/ids.ts';
import type { Place } from '../../../src/place.ts';
import type { RouteTarget } from '../../../src/network/routing/table.ts';
import { eventually } from '../../helpers/eventually.ts';
import { send } from './helpers/client.ts';
import { deafPort, httpDyno, rawDyno } from './helpers/dynos.ts';
import { dial, listenAt, ownHost, portTable, routePort } from './helpers/ports.ts';
import { routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';
import { frailWireTo, longWireTo, wireTo, type Wire } from './helpers/wire.ts';

/** All tests share two routers. `near` serves clients, and `far` has a dyno that records its requests. */
await using parts = new AsyncDisposableStack();
const near = parts.use(await startRouter({ directRetryMs: 50, holdMs: 20_000, peerRetryMs: 20 }));
const far = parts.use(await startRouter());
let asked: string[] = [];
let delayMs = 0;
const dyno = parts.use(
  await httpDyno((request, response) => {
    asked.push(`${request.method} ${request.url}`);
    setTimeout(() => response.end('far'), delayMs);
  }),
);
const other = parts.use(await httpDyno((_request, response) => response.end('other')));
const members = [near.peer, far.peer];
await far.handle.setTable(tableOf(routeApp([target({ port: dyno.port })]), { self: far.peer, members }));
const opened = parts.move();
afterAll(() => opened.disposeAsync());

beforeEach(async () => {
  asked = [];
  delayMs = 0;
  // Removing the far peer closes its pooled links.
  await near.handle.setTable(tableOf(routeApp([]), { self: near.peer, members: [near.peer] }));
});

function farAt(port: number, fields: Partial<RouteTarget> = {}): RouteTarget {
  return target({ dyno: `dyno-${dyno.port}` as DynoId, peer: far.peer, local: false, port, ...fields });
}

async function route(...up: readonly RouteTarget[]): Promise<void> {
  await near.handle.setTable(tableOf(routeApp(up), { self: near.peer, members }));
}

/** Sends a request on a new connection and returns the response body. */
async function get(path = '/', method = 'GET'): Promise<string> {
  return (await send(near.handle.httpPort, { path, method })).body;
}

test('routes the current and later requests to another dyno when a link dies silently', async () => {
  await using wire = await wireTo(far.handle.proxyPort);
  await route(farAt(wire.port));
  expect(await get()).toBe('far');
  wire.cut();
  await route(farAt(wire.port), target({ port: other.port }));
  for (let i = 0; i < 20; i += 1) expect(await get()).toBe('other');
  wire.mend();
  await route(farAt(wire.port));
  expect(await get()).toBe('far');
});

test('holds a POST for the next dyno while the last one is on a suspected peer that has died', async () => {
  await using wire = await wireTo(far.handle.proxyPort);
  await route(farAt(wire.port));
  expect(await get()).toBe('far');
  wire.cut();
  const lost = { [far.peer]: [] };
  await near.handle.setTable(tableOf(routeApp([farAt(wire.port)]), { self: near.peer, members, lost }));
  const dials = wire.flights.length;
  const held = get('/order', 'POST');
  await eventually(() => wire.flights.length > dials);
  await route(target({ port: other.port }));
  expect(await held).toBe('other');
});

async function announce(coming: RouteTarget): Promise<void> {
  await near.handle.setTable(tableOf(routeApp([], { starting: true, coming }), { self: near.peer, members }));
}

/** Sends a POST that has to wait, and returns once the router has finished its TLS handshake with the far peer. */
async function holdFor(wire: Wire): Promise<{ held: Promise<string> }> {
  await announce(farAt(wire.port));
  const held = get('/order', 'POST');
  await eventually(async () => {
    await announce(farAt(wire.port));
    return (wire.flights[0] ?? 0) >= 2;
  });
  return { held };
}

test('opens one link while requests wait for a dyno that boots on another peer', async () => {
  await using wire = await wireTo(far.handle.proxyPort);
  const { held } = await holdFor(wire);
  for (let i = 0; i < 5; i += 1) await announce(farAt(wire.port));
  expect([wire.flights.length, asked]).toEqual([1, []]);
  const [before = 0] = wire.flights;
  await route(farAt(wire.port));
  expect(await held).toBe('far');
  expect(wire.flights[0]).toBeGreaterThan(before);
});

test('serves a waiting request once, even if the link that was opened for it dies', async () => {
  await using wire = await wireTo(far.handle.proxyPort);
  const { held } = await holdFor(wire);
  wire.cutOpen();
  await route(farAt(wire.port));
  expect(await held).toBe('far');
  expect(asked).toEqual(['POST /order']);
});

test('resends a non-idempotent request that the far router never received, and runs it once', async () => {
  await using wire = await wireTo(far.handle.proxyPort);
  await route(farAt(wire.port));
  expect(await get('/first')).toBe('far');
  wire.cutOpen();
  expect(await get('/order', 'POST')).toBe('far');
  expect(asked).toEqual(['GET /first', 'POST /order']);
});

test.for(['', 'x'.repeat(300_000)])('serves a POST once if an inquiry overtakes it (%#)', async (body) => {
  await using wire = await wireTo(far.handle.proxyPort);
  await route(farAt(wire.port));
  const paths = ['/0', '/1', '/2', '/3', '/4'];
  for (const path of paths) {
    wire.delayOpen();
    expect((await send(near.handle.httpPort, { path, method: 'POST', body })).status).toBe(200);
  }
  expect(asked).toEqual(paths.map((path) => `POST ${path}`));
});

test('runs a non-idempotent request at most once, wherever a link breaks', async () => {
  await using wire = await frailWireTo(far.handle.proxyPort);
  await route(farAt(wire.port));
  let count = 0;
  // A handshake takes about 3,000 bytes, and a request with its response about 1,000.
  const breaks = fc.array(fc.integer({ min: 1, max: 5_000 }), { minLength: 1, maxLength: 4 });
  await fc.assert(
    fc.asyncProperty(breaks, fc.constantFrom('GET', 'POST'), async (bytes, method) => {
      const path = `/${(count += 1)}`;
      wire.breakAfter(bytes);
      const { status } = await send(near.handle.httpPort, { path, method });
      const line = await eventually(() => near.lines.find((each) => each.includes(` path="${path}" `)));
      expect(line).toContain(` status=${status} `);
      const runs = asked.filter((each) => each === `${method} ${path}`).length;
      expect(runs).toBeGreaterThanOrEqual(status === 200 ? 1 : 0);
      expect(runs).toBeLessThanOrEqual(method === 'POST' ? 1 : 5);
    }),
    { numRuns: 12, seed: 7 },
  );
});

test('waits for a slow app without resending the request', async () => {
  delayMs = 2_500;
  await route(farAt(far.handle.proxyPort), farAt(far.handle.proxyPort, { name: 'web.2' }));
  expect(await get('/slow')).toBe('far');
  expect(asked).toEqual(['GET /slow']);
});

test('does not treat a link with a round trip of over a second as dead', async () => {
  await using line = await longWireTo(far.handle.proxyPort, 700);
  await route(farAt(line.port));
  expect(await get()).toBe('far');
});

test('sends each request only once to a peer that is known to be distant', async () => {
  await using line = await longWireTo(far.handle.proxyPort, 300);
  const fields = { self: near.peer, members, distancesMs: { [far.peer]: 1_500 } };
  await near.handle.setTable(tableOf(routeApp([farAt(line.port)]), fields));
  delayMs = 500;
  const answer = get();
  await eventually(() => asked.length > 0);
  // A router in doubt would now send the request to this dyno too.
  await near.handle.setTable(tableOf(routeApp([farAt(line.port), target({ port: other.port })]), fields));
  expect(await answer).toBe('far');
});

test('a peer is reached at any of its addresses', async () => {
  const host = ownHost();
  const deaf = createServer((socket) => socket.on('error', () => {})).listen(far.handle.proxyPort, host);
  await once(deaf, 'listening');
  const port = far.handle.proxyPort;
  const alsoAt = [
    { host: ownHost(), port },
    { host: '127.0.0.1', port },
  ];
  await route(farAt(port, { host, alsoAt }));
  expect(await get()).toBe('far');
  deaf.close();
});

test('uses a relay when no address works, and switches back when one does', async () => {
  const port = await deafPort();
  const path = join(near.dir, 'router', 'relay.sock');
  const asked: string[] = [];
  const relay = relayAt(path, (peer) => {
    asked.push(peer);
    return far.handle.proxyPort;
  });
  await once(relay, 'listening');
  await route(farAt(port));
  expect(await get()).toBe('far');
  expect(new Set(asked)).toEqual(new Set([far.peer]));
  const host = ownHost();
  const here = portTable(ownHost(), routePort([target({ port: dyno.port })]), { self: far.peer, members });
  await far.handle.setTable(here);
  await listenAt(near, portTable(host, routePort([farAt(port)]), { self: near.peer, members }));
  const client = await dial(host);
  client.write('GET / HTTP/1.0\r\n\r\n');
  expect((await buffer(client)).toString()).toContain('far');
  await far.handle.setTable(tableOf(routeApp([target({ port: dyno.port })]), { self: far.peer, members }));
  relay.close();
  rmSync(path, { force: true });
  await route(farAt(far.handle.proxyPort));
  await eventually(async () => (await get()) === 'far');
});

test('uses a relay when a peer has many addresses and none responds', async () => {
  await using wire = await wireTo(far.handle.proxyPort);
  await using silent = new AsyncDisposableStack();
  const alsoAt: Place[] = [];
  for (let n = 0; n < 8; n += 1) {
    const { port } = silent.use(await rawDyno(() => {}));
    alsoAt.push({ host: '127.0.0.1', port });
  }
  await route(farAt(wire.port, { alsoAt }));
  expect(await get()).toBe('far');
  const path = join(near.dir, 'router', 'relay.sock');
  const relay = relayAt(path, () => far.handle.proxyPort);
  await once(relay, 'listening');
  wire.cut();
  expect(await get()).toBe('far');
  relay.close();
  rmSync(path, { force: true });
});

/** A fake agent relay socket. Reads a peer id from the first line and forwards the rest. */
function relayAt(path: string, portOf: (peer: string) => number): Server {
  return createServer((socket) => {
    socket.on('error', () => {});
    socket.once('readable', () => {
      const data = socket.read() as Buffer;
      const end = data.indexOf(10);
      const out = connect(portOf(data.toString('latin1', 0, end)), '127.0.0.1');
      out.on('error', () => socket.destroy());
      out.write(data.subarray(end + 1));
      socket.pipe(out).pipe(socket);
    });
  }).listen(path);
}
