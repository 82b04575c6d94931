import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { RouteApp } from '../../../src/network/routing/table.ts';
import { eventually } from '../../helpers/eventually.ts';
import { send, sendRaw } from './helpers/client.ts';
import { rawDyno } from './helpers/dynos.ts';
import { HOST, routeApp, startRouter, tableOf, target, type TestRouter } from './helpers/test-router.ts';

const OK = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok';
const HOUR_MS = 3_600_000;

let router: TestRouter;

beforeAll(async () => {
  router = await startRouter({ dynoIdleMs: HOUR_MS, dynoReuseMs: HOUR_MS });
});

afterAll(() => router[Symbol.asyncDispose]());

/** A dyno with one kept connection, so that the next simple request takes the shortcut. */
async function warmDyno(
  answer: (socket: Socket, nth: number) => void,
  fields: Partial<RouteApp> = {},
  { handle } = router,
) {
  const heads: string[] = [];
  const dyno = await rawDyno((socket) =>
    socket.on('data', (data) =>
      data.includes('/warm') ? socket.write(OK) : answer(socket, heads.push(data.toString())),
    ),
  );
  const to = target({ port: dyno.port });
  await handle.setTable(tableOf(routeApp([])));
  await handle.setTable(tableOf(routeApp([to], { policy: { ...NO_RULE, timeoutMs: HOUR_MS } })));
  await send(handle.httpPort, { path: '/warm' });
  await handle.setTable(tableOf(routeApp([to], fields)));
  return { ...dyno, heads, to };
}

function get(path: string, more = ''): string {
  return `GET ${path} HTTP/1.1\r\nHost: ${HOST}\r\n${more}\r\n`;
}

function lineOf(path: string, { lines } = router): Promise<string> {
  return eventually(() => lines.find((line) => line.includes(`path="${path}"`)));
}

test('logs a request with the id that the dyno saw, and closes when the client asks', async () => {
  await using dyno = await warmDyno((socket) => socket.write(OK));
  const reply = await sendRaw(router.handle.httpPort, get('/a', 'Connection: close\r\n'));
  expect(reply).toMatch(
    /^HTTP\/1.1 200 OK\r\nContent-Length: 2\r\nVia: 1.1 kith\r\nDate: .* GMT\r\nConnection: close\r\n\r\nok$/,
  );
  const id = /X-Request-Id: (.{36})\r/.exec(dyno.heads[0] ?? '')?.[1];
  expect((await lineOf('/a')).replace(/service=\d+/, 'service=')).toBe(
    `at=info method=GET path="/a" host=${HOST} request_id=${id} fwd="127.0.0.1" dyno=web.1 connect=0ms service=ms status=200 bytes=2 protocol=http`,
  );
});

test('keeps the id and start time when it repeats a request after a stale connection', async () => {
  await using dyno = await warmDyno((socket, nth) => (nth === 1 ? socket.destroy() : socket.write(OK)));
  expect((await send(router.handle.httpPort, { path: '/stale' })).body).toBe('ok');
  const [first, second] = dyno.heads.map((head) => head.slice(0, head.indexOf('Connect-Time')));
  expect(second).toBe(first);
});

test('streams a response that does not arrive in one piece', async () => {
  await using dyno = await warmDyno((socket) => socket.write(OK.slice(0, -1)));
  const client = connect(router.handle.httpPort, '127.0.0.1');
  client.write(get('/pieces'));
  expect(String(await once(client, 'data'))).toMatch(/\r\n\r\no$/);
  for (const socket of dyno.sockets) socket.write('k');
  expect(String(await once(client, 'data'))).toBe('k');
  client.destroy();
  expect(await lineOf('/pieces')).toContain('status=200 bytes=2');
});

test('answers H12 if the dyno stays silent', async () => {
  await using hasty = await startRouter({ dynoIdleMs: HOUR_MS, dynoReuseMs: HOUR_MS, firstByteMs: 100 });
  await using _ = await warmDyno(() => {}, {}, hasty);
  expect((await send(hasty.handle.httpPort, { path: '/silent' })).status).toBe(503);
  expect(await lineOf('/silent', hasty)).toContain('code=H12');
});

test('delays a drain until the client leaves, and then logs H27', async () => {
  await using dyno = await warmDyno(() => {});
  const client = connect(router.handle.httpPort, '127.0.0.1');
  client.write(get('/gone'));
  await eventually(() => dyno.heads.length === 1);
  let isDrained = false;
  const drained = router.handle
    .drained(dyno.to.dyno, new AbortController().signal)
    .then(() => (isDrained = true));
  await router.handle.counts();
  expect(isDrained).toBe(false);
  client.destroy();
  await drained;
  expect(await lineOf('/gone')).toContain('code=H27');
});

test('answers a request that was sent before the previous response', async () => {
  await using dyno = await warmDyno((socket, nth) => nth > 1 && socket.write(OK.replace('ok', '2!')));
  const client = connect(router.handle.httpPort, '127.0.0.1').setNoDelay();
  client.write(get('/first'));
  await eventually(() => dyno.heads.length === 1);
  client.write(get('/second', 'Connection: close\r\n'));
  await router.handle.counts();
  expect(dyno.heads).toHaveLength(1);
  for (const socket of dyno.sockets) socket.write(OK);
  expect(String(Buffer.concat(await client.toArray()))).toMatch(/\r\n\r\nokHTTP.*\r\n\r\n2!$/s);
});

const NO_RULE = { canaryPercent: 0, hasAffinity: false, redirect: null, hsts: null };

test.for<[string, Partial<RouteApp>, RegExp]>([
  ['maintenance', { maintenance: true }, /^HTTP\/1.1 503/],
  ['a redirect', { policy: { ...NO_RULE, redirect: { chosen: 443, https: null } } }, /^HTTP\/1.1 301/],
  ['affinity', { policy: { ...NO_RULE, hasAffinity: true } }, /\r\nSet-Cookie: /],
])('applies %s although a kept connection is free', async ([, fields, expected]) => {
  await using _ = await warmDyno((socket) => socket.write(OK), fields);
  expect(await sendRaw(router.handle.httpPort, get('/', 'Connection: close\r\n'))).toMatch(expected);
});

test('sends nothing to the dyno of an ended canary', async () => {
  await using canary = await warmDyno((socket) => socket.write(OK));
  await using stable = await rawDyno((socket) => socket.on('data', () => socket.write(OK)));
  const up = [{ ...canary.to, canary: true as const }, target({ port: stable.port })];
  await router.handle.setTable(tableOf(routeApp(up, { policy: NO_RULE })));
  for (let count = 0; count < 40; count += 1) await send(router.handle.httpPort);
  expect(canary.heads).toEqual([]);
});

test('finishes a request under the rules that applied when it arrived', async () => {
  await using dyno = await warmDyno((socket, nth) => nth > 1 && socket.write(OK));
  const reply = send(router.handle.httpPort);
  await eventually(() => dyno.heads.length === 1);
  const policy = { ...NO_RULE, redirect: { chosen: 443, https: null }, hasAffinity: true };
  await router.handle.setTable(tableOf(routeApp([dyno.to], { policy })));
  // The request leaves the shortcut, and is sent again.
  for (const socket of dyno.sockets) socket.destroy();
  expect((await reply).status).toBe(200);
  expect((await reply).headers).not.toHaveProperty('set-cookie');
});

test('does not favour the dyno that has a kept connection', async () => {
  await using kept = await warmDyno((socket) => socket.write(OK));
  await using closing = await rawDyno((socket) =>
    socket.once('data', () => socket.end(OK.replace('OK', 'OK\r\nConnection: close'))),
  );
  await router.handle.setTable(tableOf(routeApp([kept.to, target({ port: closing.port })])));
  for (let count = 0; count < 800; count += 1) await send(router.handle.httpPort);
  // Expect 400 with a standard deviation of 14. A second draw would give 600.
  expect(Math.abs(kept.heads.length - 400)).toBeLessThan(100);
});
