import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { DynoId } from '../../../src/ids.ts';
import type { RoutePolicy } from '../../../src/network/routing/table.ts';
import { eventually } from '../../helpers/eventually.ts';
import { send, type RequestOptions } from './helpers/client.ts';
import { httpDyno, rawDyno, type TestDyno } from './helpers/dynos.ts';
import { routerPid } from './helpers/router-pid.ts';
import { APP, HOST, routeApp, startRouter, tableOf, target, type TestRouter } from './helpers/test-router.ts';

const OK = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok';
const GET = `GET / HTTP/1.1\r\nHost: ${HOST}\r\n\r\n`;
const HOUR_MS = 3_600_000;

let router: TestRouter;

beforeAll(async () => {
  router = await startRouter({ dynoIdleMs: HOUR_MS, dynoReuseMs: HOUR_MS });
});

afterAll(() => router[Symbol.asyncDispose]());

const ALL: RoutePolicy = {
  canaryPercent: 0,
  hasAffinity: false,
  redirect: null,
  hsts: null,
  keepalive: 'all',
};
const OFF: RoutePolicy = { ...ALL, keepalive: 'off' };
const POST: RequestOptions = { method: 'POST', body: 'x' };

function route({ port }: TestDyno, policy?: RoutePolicy): Promise<void> {
  return router.handle.setTable(
    tableOf(routeApp([target({ port })], policy === undefined ? {} : { policy })),
  );
}

/** `seen` holds the number of the connection that carried each request. */
async function serve(
  answer: (socket: Socket, nth: number) => void = (socket) => socket.write(OK),
): Promise<TestDyno & { seen: number[] }> {
  const seen: number[] = [];
  let connections = 0;
  const dyno = await rawDyno((socket) => {
    const connection = (connections += 1);
    socket.on('end', () => socket.end());
    socket.on('data', (data) => {
      if (data.includes(' HTTP/1.1\r\n')) answer(socket, seen.push(connection));
    });
  });
  // The last test's dyno may have had the same port, and so the same id.
  await router.handle.setTable(tableOf(routeApp([])));
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  return { ...dyno, seen };
}

async function ask(...requests: RequestOptions[]): Promise<void> {
  for (const request of requests)
    expect((await send(router.handle.httpPort, request)).status).toBeLessThan(400);
}

test('sends idempotent requests over one connection', async () => {
  await using dyno = await serve();
  await ask({}, { method: 'DELETE' }, {});
  expect(dyno.seen).toEqual([1, 1, 1]);
});

test.for<RequestOptions>([
  { method: 'POST' },
  { method: 'PUT', body: 'x' },
  { headers: { authorization: 'NTLM abc' } },
])('gives %j its own connection', async (request) => {
  await using dyno = await serve();
  await ask({}, request, {});
  expect(dyno.seen).toEqual([1, 2, 3]);
});

test.for([
  ['both lengths', 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n'],
  ['a bare LF in the head', OK.replace('\r', '')],
  ['a bare LF in a chunk', 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\n\n'],
  ['a repaired 103', `HTTP/1.1 103\r\n\r\n${OK}`],
  ['HTTP/1.0', OK.replace('1.1 200 OK', '1.0 200 OK\r\nConnection: keep-alive')],
  ['extra bytes', `${OK}!`],
  ['Connection: close', OK.replace('OK', 'OK\r\nConnection: close')],
  ['a length but no body', 'HTTP/1.1 304 Not Modified\r\nContent-Length: 2\r\n\r\n'],
] as const)('closes the connection after a response with %s', async ([, text]) => {
  await using dyno = await serve((socket) => socket.write(text));
  await ask({}, {});
  expect(dyno.seen).toEqual([1, 2]);
});

test.for<[string, (socket: Socket) => void]>([
  ['closes', (socket) => socket.end()],
  ['resets', (socket) => socket.resetAndDestroy()],
  ['times out', (socket) => socket.end('HTTP/1.1 408 Request Timeout\r\n\r\n')],
])('replaces a kept connection that the dyno %s', async ([, end]) => {
  await using dyno = await serve((socket, nth) => (nth === 2 ? end(socket) : socket.write(OK)));
  await ask({}, {});
  expect(dyno.seen).toEqual([1, 1, 2]);
});

test('repeats a GET with Connection: close if its response has no length and does not end', async () => {
  await using dyno = await rawDyno((socket) =>
    socket.on('data', (data) => {
      socket.write('HTTP/1.1 200 OK\r\n\r\none');
      if (data.includes('Connection: close')) socket.end('two');
    }),
  );
  await route(dyno);
  expect((await send(router.handle.httpPort)).body).toBe('onetwo');
});

test('runs a GET once if its response has no length and ends at once', async () => {
  await using dyno = await serve((socket) => socket.end('HTTP/1.1 200 OK\r\n\r\nok'));
  expect((await send(router.handle.httpPort)).body).toBe('ok');
  expect(dyno.seen).toEqual([1]);
});

test('does not cut a response without a length at a pause', async () => {
  await using dyno = await serve((socket) => {
    socket.write('HTTP/1.1 200 OK\r\n\r\none');
    setTimeout(() => socket.end('two'), 1_600);
  });
  expect((await send(router.handle.httpPort, { method: 'DELETE' })).body).toBe('onetwo');
  expect(dyno.seen).toEqual([1]);
});

test('with keepalive=all, sends every method over one connection, except a GET with a body', async () => {
  await using dyno = await httpDyno((request, response) =>
    request.resume().on('end', () => response.end(String(request.socket.remotePort))),
  );
  await route(dyno, ALL);
  const ports: string[] = [];
  const withBody = { body: 'x', headers: { 'content-length': '1' } };
  for (const request of [{}, POST, { ...POST, method: 'PATCH' }, { method: 'POST' }, {}, withBody])
    ports.push((await send(router.handle.httpPort, request)).body);
  expect(ports.map((port) => port === ports[0])).toEqual([true, true, true, true, true, false]);
});

test.for<[RequestOptions, number, number[]]>([
  [POST, 503, [1, 1]],
  [{ method: 'POST' }, 503, [1, 1]],
  [{ ...POST, method: 'PUT' }, 200, [1, 1, 2]],
])(
  'with keepalive=all, answers %j with %i if its kept connection closes',
  async ([request, status, seen]) => {
    await using dyno = await serve((socket, nth) => (nth === 2 ? socket.end() : socket.write(OK)));
    await route(dyno, ALL);
    await ask({});
    expect((await send(router.handle.httpPort, request)).status).toBe(status);
    expect(dyno.seen).toEqual(seen);
  },
);

test('with keepalive=all, closes a connection whose response came before the whole request', async () => {
  await using dyno = await serve();
  await route(dyno, ALL);
  const client = connect(router.handle.httpPort, '127.0.0.1');
  client.write(`POST / HTTP/1.1\r\nHost: ${HOST}\r\nContent-Length: 2\r\n\r\nx`);
  await once(client, 'data');
  client.end('x');
  await ask({});
  expect(dyno.seen).toEqual([1, 2]);
});

test('with keepalive=off, reuses no connection', async () => {
  await using dyno = await serve();
  await ask({});
  await route(dyno, OFF);
  await ask({}, {});
  expect(dyno.seen).toEqual([1, 2, 3]);
});

test('reports a second response after a redirect, and reuses connections once the owner allows it', async () => {
  await using dyno = await serve((socket, nth) => {
    if (nth > 1) return socket.write(OK);
    socket.write('HTTP/1.1 302 Found\r\nContent-Length: 0\r\n\r\n');
    return socket.removeAllListeners('end').on('end', () => socket.end(OK));
  });
  const reports: string[] = [];
  router.handle.onStrayBytes((app) => reports.push(app));
  await ask({});
  await eventually(() => router.lines.some((line) => /Stray bytes.* dyno=web\.1/.test(line)));
  await ask({}, {});
  // The agent may have missed the first report.
  await route(dyno);
  await route(dyno, OFF);
  await route(dyno);
  await ask({}, {});
  expect(reports).toEqual([APP, APP]);
  expect(dyno.seen).toEqual([1, 2, 3, 4, 4]);
});

test('keeps reuse for a dyno that closes an idle connection with a 408', async () => {
  await using dyno = await serve();
  await ask({});
  for (const socket of dyno.sockets) socket.write('HTTP/1.1 408 Request Timeout\r\n\r\n');
  await eventually(() => dyno.sockets.size === 0);
  await ask({}, {});
  expect(dyno.seen).toEqual([1, 2, 2]);
});

test('stops reuse for a dyno that writes to an idle connection', async () => {
  await using dyno = await serve();
  await ask({});
  for (const socket of dyno.sockets) socket.write(OK);
  await eventually(() => dyno.sockets.size === 0);
  await ask({}, {});
  expect(dyno.seen).toEqual([1, 2, 3]);
});

test('stops reuse for a dyno that sends more than its length', async () => {
  await using dyno = await serve((socket, nth) => socket.write(nth === 1 ? `${OK}!` : OK));
  await ask({}, {}, {});
  expect(dyno.seen).toEqual([1, 2, 3]);
});

test.for<[string, (socket: Socket) => void]>([
  ['a response', (socket) => socket.write(`</html>${OK}`)],
  ['a close', (socket) => socket.end('</html>')],
])('repeats a GET that gets the rest of the last response and %s', async ([, late]) => {
  await using dyno = await serve((socket, nth) => (nth === 2 ? late(socket) : socket.write(OK)));
  await ask({}, {}, {});
  expect(dyno.seen).toEqual([1, 1, 2, 3]);
});

test.for([
  [408, OK.replace('200 OK', '408 Request Timeout')],
  [503, 'nonsense\r\n\r\n'],
] as const)('does not repeat a DELETE that the app has answered (%i)', async ([status, text]) => {
  await using dyno = await serve((socket, nth) => socket.write(nth === 2 ? text : OK));
  await ask({});
  expect((await send(router.handle.httpPort, { method: 'DELETE' })).status).toBe(status);
  expect(dyno.seen).toEqual([1, 1]);
});

test.for<[string, (socket: Socket, done: () => void) => void]>([
  ['a second response', (socket, done) => socket.write(OK.replace('200 OK', '201 Created'), done)],
  ['a half-close', (socket, done) => socket.end(done)],
])('runs a request once, on a new connection, if %s arrives with it', async ([, act]) => {
  await using dyno = await serve((socket) => socket.setNoDelay().write(OK));
  const client = connect(router.handle.httpPort, '127.0.0.1').setNoDelay();
  client.write(GET);
  await once(client, 'data');
  // Lets the router poll again, so that the kernel lists the next events in their order.
  await send(router.handle.httpPort, { headers: { host: 'nobody.example.com' } });
  const pid = routerPid(router.dir);
  process.kill(pid, 'SIGSTOP');
  try {
    await eventually(() => readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') T '));
    await new Promise((resolve) => client.write(GET.replace('GET', 'DELETE'), resolve));
    for (const socket of dyno.sockets) await new Promise<void>((resolve) => act(socket, resolve));
  } finally {
    process.kill(pid, 'SIGCONT');
  }
  expect(String(await once(client, 'data'))).toContain('200 OK');
  client.destroy();
  expect(dyno.seen).toEqual([1, 2]);
});

test('does not cut an event stream without a length', async () => {
  await using dyno = await serve((socket) => {
    socket.write('HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\none');
    setTimeout(() => socket.end('two'), 200);
  });
  expect((await send(router.handle.httpPort)).body).toBe('onetwo');
  expect(dyno.seen).toEqual([1]);
});

test('holds pipelined requests while the client reads no responses', async () => {
  const page = `HTTP/1.1 200 OK\r\nContent-Length: 30000\r\n\r\n${'x'.repeat(30_000)}`;
  await using dyno = await serve((socket) => socket.write(page));
  const client = connect(router.handle.httpPort, '127.0.0.1');
  client.write(GET.repeat(1_500));
  for (let before = -1; before < dyno.seen.length; await sleep(300)) before = dyno.seen.length;
  expect(dyno.seen.length).toBeLessThan(1_500);
  client.resume();
  await eventually(() => dyno.seen.length === 1_500);
  client.destroy();
});

test('does not pass a connection to the next dyno on the same port', async () => {
  await using dyno = await serve();
  await ask({});
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port, dyno: 'next' as DynoId })])));
  await ask({});
  expect(dyno.seen).toEqual([1, 2]);
});

test('closes the connections of a dyno that is about to stop', async () => {
  await using dyno = await serve();
  await ask({});
  await router.handle.drained(target({ port: dyno.port }).dyno, new AbortController().signal);
  await eventually(() => dyno.sockets.size === 0);
});

test.for([1, 3])('does not block a server that handles %i connections at a time', async (threads) => {
  const queue: Socket[] = [];
  let free = threads;
  const accept = (): void => {
    const socket = free > 0 ? queue.shift() : undefined;
    if (socket === undefined) return;
    free -= 1;
    socket.on('data', () => socket.write(OK));
    socket.on('end', () => {
      free += 1;
      accept();
    });
  };
  await using dyno = await rawDyno((socket) => {
    queue.push(socket);
    accept();
  });
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  await Promise.all(Array.from({ length: 12 }, () => ask({}, { method: 'POST' }, {})));
});
