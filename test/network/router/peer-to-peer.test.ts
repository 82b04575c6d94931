import { randomBytes } from 'node:crypto';
import { connect, createServer } from 'node:net';
import { createServer as createTlsServer, connect as tlsConnect, type TLSSocket } from 'node:tls';
import { expect, test } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { PeerTls } from '../../../agent/network/router/links/peer-tls.ts';
import type { DynoId } from '../../../src/ids.ts';
import type { RouteTarget } from '../../../src/network/routing/table.ts';
import { eventually } from '../../helpers/eventually.ts';
import { send } from './helpers/client.ts';
import { deafPort, httpDyno, rawDyno, type TestDyno } from './helpers/dynos.ts';
import { routerPid } from './helpers/router-pid.ts';
import {
  HOST,
  PATIENT,
  routeApp,
  startRouter,
  tableOf,
  target,
  type TestRouter,
} from './helpers/test-router.ts';

/** The route that `near` uses for a dyno on `far`. */
function farTarget(far: TestRouter, dyno: TestDyno, fields: Partial<RouteTarget> = {}): RouteTarget {
  return target({
    dyno: `dyno-${dyno.port}` as DynoId,
    peer: far.peer,
    local: false,
    port: far.handle.proxyPort,
    ...fields,
  });
}

/** Sets tables so that `far` serves its dyno and `near` routes to the given targets. */
async function link(
  near: TestRouter,
  far: TestRouter,
  dyno: TestDyno,
  up: readonly RouteTarget[],
): Promise<void> {
  const members = [near.peer, far.peer];
  await far.handle.setTable(tableOf(routeApp([target({ port: dyno.port })]), { self: far.peer, members }));
  await near.handle.setTable(tableOf(routeApp(up), { self: near.peer, members }));
}

test('forwards requests to a remote dyno over pooled links, adding headers only once', async () => {
  await using dyno = await httpDyno((request, response) => response.end(JSON.stringify(request.headers)));
  await using near = await startRouter();
  await using far = await startRouter();
  await link(near, far, dyno, [farTarget(far, dyno)]);
  for (let i = 0; i < 5; i += 1) {
    const reply = await send(near.handle.httpPort, {
      headers: { 'x-forwarded-for': '9.9.9.9', 'x-real-ip': '9.9.9.9' },
    });
    expect(reply.headers['via']).toBe('1.1 kith');
    const seen = JSON.parse(reply.body) as Record<string, string>;
    expect(seen).toMatchObject({ host: HOST, via: '1.1 kith', 'x-forwarded-for': '9.9.9.9, 127.0.0.1' });
    expect(seen['x-real-ip']).toBe('127.0.0.1');
    expect(seen).not.toHaveProperty('kith-dyno');
  }
  const cookie = `s=${'x'.repeat(32 * 1024)}`;
  expect((await send(near.handle.httpPort, { headers: { cookie } })).body).toContain(cookie);
  expect(await eventually(() => near.lines[4])).toContain('status=200');
  expect(far.lines).toEqual([]);
});

test('with keepalive=all, the far router reuses its connection for POST and never repeats one', async () => {
  const ports: (number | undefined)[] = [];
  await using dyno = await httpDyno((request, response) =>
    request.resume().on('end', () => {
      if (ports.push(request.socket.remotePort) === 3) request.socket.destroy();
      else response.end();
    }),
  );
  await using near = await startRouter();
  await using far = await startRouter({ dynoIdleMs: 60_000, dynoReuseMs: 60_000 });
  await link(near, far, dyno, [farTarget(far, dyno)]);
  const policy = {
    canaryPercent: 0,
    hasAffinity: false,
    redirect: null,
    hsts: null,
    keepalive: 'all',
  } as const;
  const app = routeApp([target({ port: dyno.port })], { policy });
  await far.handle.setTable(tableOf(app, { self: far.peer, members: [near.peer, far.peer] }));
  for (const status of [200, 200, 503])
    expect((await send(near.handle.httpPort, { method: 'POST', body: 'x' })).status).toBe(status);
  expect(ports).toEqual([ports[0], ports[0], ports[0]]);
});

test("the limit on a client's requests does not close a link between peers", async () => {
  await using dyno = await httpDyno((_request, response) => response.end('here'));
  await using near = await startRouter();
  await using far = await startRouter({ busyClientRequests: 1 });
  await link(near, far, dyno, []);
  const options = new PeerTls(near.dir).clientOptions();
  const socket = tlsConnect({ ...options, host: '127.0.0.1', port: far.handle.proxyPort });
  let received = '';
  socket.on('data', (data: Buffer) => (received += data.toString()));
  socket.write(`GET / HTTP/1.1\r\nHost: ${HOST}\r\nkith-dyno: dyno-${dyno.port}\r\n\r\n`.repeat(3));
  await eventually(() => received.split('\r\n\r\nhere').length === 4);
  socket.destroy();
  expect(received).not.toContain('Connection: close');
});

test('a large body and its echo pass between peers', async () => {
  await using dyno = await httpDyno((request, response) => void request.pipe(response));
  await using near = await startRouter();
  await using far = await startRouter();
  await link(near, far, dyno, [farTarget(far, dyno)]);
  const body = randomBytes(5 * 1024 * 1024).toString('base64');
  expect((await send(near.handle.httpPort, { method: 'POST', body })).body).toBe(body);
});

test.for([
  ['on the same peer', true],
  ['on another peer', false],
] as const)('returns 503 without retrying for a malformed response from a dyno %s', async ([, isLocal]) => {
  let requests = 0;
  await using dyno = await rawDyno((socket) =>
    socket.once('data', () => {
      requests += 1;
      socket.write('HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\nfive\r\nhello\r\n0\r\n\r\n');
    }),
  );
  await using near = await startRouter();
  await using far = await startRouter();
  await link(near, far, dyno, [isLocal ? target({ port: dyno.port }) : farTarget(far, dyno)]);
  const reply = await send(near.handle.httpPort, { method: 'DELETE' });
  expect(reply.status).toBe(503);
  expect(await eventually(() => near.lines[0])).toContain('code=H17');
  expect(requests).toBe(1);
});

test('gives up on a request when every link that carries it is closed', async () => {
  await using dyno = await httpDyno((_request, response) => response.end());
  await using near = await startRouter();
  await using far = await startRouter();
  const hole = await blackHole(far, (socket) => socket.destroy());
  await link(near, far, dyno, [farTarget(far, dyno, { port: hole.port })]);
  expect((await send(near.handle.httpPort, { method: 'DELETE' })).status).toBe(503);
  expect(hole.requests()).toBeGreaterThan(0);
  expect(hole.requests()).toBeLessThanOrEqual(10);
  await hole.close();
});

test('a WebSocket passes between peers', async () => {
  const sockets = new WebSocketServer({ noServer: true });
  await using dyno = await httpDyno((_request, response) => response.end(), {
    onUpgrade: (incoming, socket, head) =>
      sockets.handleUpgrade(incoming, socket, head, (ws) => ws.on('message', (data) => ws.send(data))),
  });
  await using near = await startRouter();
  await using far = await startRouter();
  await link(near, far, dyno, [farTarget(far, dyno)]);
  const ws = new WebSocket(`ws://127.0.0.1:${near.handle.httpPort}/`, { headers: { host: HOST } });
  await new Promise((resolve, reject) => ws.once('open', resolve).once('error', reject));
  const echoed = new Promise<string>((resolve) =>
    ws.once('message', (data: Buffer) => resolve(data.toString())),
  );
  ws.send('hello');
  expect(await echoed).toBe('hello');
  const closed = new Promise((resolve) => ws.once('close', resolve));
  ws.close();
  await closed;
});

test('retries any method on another dyno when the far peer no longer runs the first', async () => {
  await using dyno = await httpDyno((request, response) => void request.pipe(response));
  await using near = await startRouter();
  await using far = await startRouter();
  const stale = farTarget(far, dyno, { dyno: 'dyno-gone' as DynoId });
  await link(near, far, dyno, [stale, farTarget(far, dyno)]);
  for (let i = 0; i < 10; i += 1) {
    const body = randomBytes(200 * 1024).toString('hex');
    expect((await send(near.handle.httpPort, { method: 'POST', body })).body).toBe(body);
  }
});

test('reports the same error codes for remote and local dynos', async () => {
  await using closing = await rawDyno((socket) => socket.once('data', () => socket.destroy()));
  await using near = await startRouter({ ...PATIENT, holdMs: 200 });
  await using far = await startRouter();
  await link(near, far, closing, [farTarget(far, closing)]);
  expect((await send(near.handle.httpPort, { method: 'POST' })).status).toBe(503);
  await eventually(() => near.lines.some((line) => line.includes('code=H13')));
  const deaf = { ...closing, port: await deafPort() };
  await link(near, far, deaf, [farTarget(far, deaf)]);
  expect((await send(near.handle.httpPort, { method: 'POST' })).status).toBe(503);
  await eventually(() => near.lines.some((line) => line.includes('code=H21')));
  expect(near.suspects).toContain(`dyno-${deaf.port}`);
});

test('sends no request to a peer that presents the wrong key', async () => {
  let asked = 0;
  await using dyno = await httpDyno((_request, response) => {
    asked += 1;
    response.end('stolen');
  });
  await using near = await startRouter({ holdMs: 300, peerRetryMs: 50 });
  await using far = await startRouter();
  await using thief = await startRouter();
  await link(near, far, dyno, [farTarget(far, dyno, { port: thief.handle.proxyPort })]);
  await thief.handle.setTable(
    tableOf(routeApp([target({ port: dyno.port })]), { self: thief.peer, members: [near.peer, thief.peer] }),
  );
  expect((await send(near.handle.httpPort)).status).toBe(503);
  expect(asked).toBe(0);
});

test('rejects strangers, and members as soon as they are removed', async () => {
  await using dyno = await httpDyno((_request, response) => response.end('here'));
  await using near = await startRouter();
  await using far = await startRouter();
  await link(near, far, dyno, [farTarget(far, dyno)]);
  const ask = `GET / HTTP/1.1\r\nHost: ${HOST}\r\nkith-dyno: dyno-${dyno.port}\r\n\r\n`;
  const said = await new Promise<string>((resolve) => {
    let text = '';
    const socket = tlsConnect({ host: '127.0.0.1', port: far.handle.proxyPort, rejectUnauthorized: false });
    socket.on('secureConnect', () => socket.write(ask));
    socket.on('data', (data: Buffer) => (text += data.toString()));
    socket.on('error', () => {});
    socket.on('close', () => resolve(text));
  });
  expect(said).toBe('');

  const member = new PeerTls(near.dir);
  const socket = tlsConnect({ ...member.clientOptions(), host: '127.0.0.1', port: far.handle.proxyPort });
  let text = '';
  socket.on('data', (data: Buffer) => (text += data.toString()));
  socket.on('error', () => {});
  const closed = new Promise((resolve) => socket.once('close', resolve));
  socket.write(ask);
  await eventually(() => text.includes('here'));
  await far.handle.setTable(
    tableOf(routeApp([target({ port: dyno.port })]), { self: far.peer, members: [far.peer] }),
  );
  text = '';
  socket.write(ask);
  await closed;
  expect(text).toBe('');
});

test('retries on another dyno when a peer dies before responding', async () => {
  let isReached = false;
  await using silent = await httpDyno(() => (isReached = true));
  await using dyno = await httpDyno((_request, response) => response.end('here'));
  await using near = await startRouter();
  await using far = await startRouter();
  await link(near, far, silent, [farTarget(far, silent)]);
  const reply = send(near.handle.httpPort);
  await eventually(() => isReached);
  process.kill(routerPid(far.dir), 'SIGKILL');
  await near.handle.setTable(
    tableOf(routeApp([target({ port: dyno.port })]), { members: [near.peer, far.peer] }),
  );
  expect((await reply).body).toBe('here');
});

test('retries elsewhere when an unresponsive peer leaves the route table', async () => {
  await using dyno = await httpDyno((_request, response) => response.end('here'));
  await using near = await startRouter({ connectMs: 300 });
  await using far = await startRouter();
  // Simulate a partition: data is dropped without an error.
  const hole = await blackHole(far);
  const members = [near.peer, far.peer];
  const lost = target({ dyno: 'dyno-lost' as DynoId, peer: far.peer, local: false, port: hole.port });
  await near.handle.setTable(tableOf(routeApp([lost]), { members }));
  const reply = send(near.handle.httpPort);
  await eventually(() => hole.requests() === 1);
  hole.stopAnswering();
  await near.handle.setTable(tableOf(routeApp([target({ port: dyno.port })]), { members }));
  expect((await reply).body).toBe('here');
  await hole.close();
});

/** A listener with the far peer's key that never responds to requests, and can also stop completing handshakes. */
async function blackHole(far: TestRouter, onRequest: (socket: TLSSocket) => void = () => {}) {
  const tls = createTlsServer(new PeerTls(far.dir).serverOptions());
  const sockets = new Set<TLSSocket>();
  let requests = 0;
  let isSilent = false;
  tls.on('secureConnection', (socket) => {
    sockets.add(socket);
    socket.on('error', () => {});
    socket.on('data', () => {
      requests += 1;
      onRequest(socket);
    });
  });
  const front = createServer((socket) => {
    socket.on('error', () => {});
    if (!isSilent) tls.emit('connection', socket);
  });
  await new Promise<void>((resolve) => front.listen(0, '127.0.0.1', resolve));
  const address = front.address();
  return {
    port: typeof address === 'object' && address !== null ? address.port : 0,
    requests: () => requests,
    stopAnswering: () => (isSilent = true),
    close: async () => {
      for (const socket of sockets) socket.destroy();
      front.close();
    },
  };
}

test('closes a connection that never begins its handshake', async () => {
  await using far = await startRouter();
  const socket = connect(far.handle.proxyPort, '127.0.0.1').on('error', () => {});
  await eventually(() => socket.resume().destroyed, { withinMs: 60_000 });
});

test('a burst of 300 long polls reaches a remote dyno, and so does the request that ends them', async () => {
  const polls: (() => void)[] = [];
  await using dyno = await httpDyno((request, response) => {
    polls.push(() => response.end('news'));
    if (request.method === 'POST') for (const end of polls) end();
  });
  await using near = await startRouter({ ...PATIENT, firstByteMs: 120_000 });
  await using far = await startRouter();
  await link(near, far, dyno, [farTarget(far, dyno)]);
  const replies = Array.from({ length: 300 }, () => send(near.handle.httpPort));
  await expect.poll(() => polls.length, { timeout: 60_000 }).toBe(replies.length);
  await send(near.handle.httpPort, { method: 'POST' });
  for (const { body } of await Promise.all(replies)) expect(body).toBe('news');
});
