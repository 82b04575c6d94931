import { once } from 'node:events';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { probeHttp } from '../../../agent/dynos/health/probe-http.ts';
import { NO_TIMEOUT } from '../../../src/ledger/traffic/image-timeouts.ts';
import { routingRules } from '../../../src/ledger/traffic/routing-rules.ts';
import { certificateFor } from '../../helpers/certificates.ts';
import { send } from './helpers/client.ts';
import { deafPort, httpDyno, type TestDyno } from './helpers/dynos.ts';
import {
  APP,
  HOST,
  PATIENT,
  routeApp,
  startRouter,
  tableOf,
  target,
  type TestRouter,
} from './helpers/test-router.ts';

const HOUR_MS = 3_600_000;
const TRUSTING = { trustProxy: ['127.0.0.1'] };
const OVER_HTTPS = { 'x-forwarded-proto': 'https' };

let own: TestRouter;
let other: TestRouter;
let main: TestDyno;
let second: TestDyno;
let secure: Server;
let securePort: number;

beforeAll(async () => {
  [own, other, main, second] = await Promise.all([
    startRouter(
      { ...PATIENT, dynoIdleMs: HOUR_MS, dynoReuseMs: HOUR_MS, ejectMs: HOUR_MS, firstByteMs: 40 },
      TRUSTING,
    ),
    startRouter({ ...PATIENT, ejectMs: HOUR_MS }, TRUSTING),
    httpDyno(({ url }, response) => void setTimeout(() => response.end('main'), url === '/slow' ? 200 : 0)),
    httpDyno((_, response) => void response.end('second')),
  ]);
  secure = createServer(await certificateFor('unrelated.test'), (request, response) => {
    if (request.method === 'POST') request.pipe(response);
    else response.end(`TLS for ${String((request.socket as TLSSocket).servername)}`);
  });
  new WebSocketServer({ server: secure }).on('connection', (socket) => socket.send('frame'));
  await once(secure.listen(0, '127.0.0.1'), 'listening');
  securePort = (secure.address() as AddressInfo).port;
});

afterAll(async () => {
  await Promise.all([own, other, main, second].map((each) => each[Symbol.asyncDispose]()));
  secure.close();
});

async function setRules(port: number, given: Readonly<Record<string, string>>): Promise<void> {
  const rules = routingRules(new Map(Object.entries({ timeout: NO_TIMEOUT, ...given })));
  const policy = { canaryPercent: 0, hasAffinity: false, redirect: null, hsts: null, ...rules };
  const local = target({ port, peer: own.peer });
  const remote = { ...local, local: false, port: own.handle.proxyPort };
  const shared = { members: [own.peer, other.peer], hosts: { '*.example.com': APP } };
  const dynoPorts = rules.ports === undefined ? {} : { [local.dyno]: { ...rules.ports, app: APP } };
  await own.handle.setTable(tableOf(routeApp([local], { policy }), { ...shared, self: own.peer, dynoPorts }));
  await other.handle.setTable(tableOf(routeApp([remote], { policy }), { ...shared, self: other.peer }));
}

describe.each(['its own', 'another'])('a dyno behind %s host', (where) => {
  const port = (): number => (where === 'another' ? other : own).handle.httpPort;
  const get = async (host: string, headers: object = {}): Promise<string | number> => {
    const { status, body } = await send(port(), { headers: { host, ...headers } });
    return status === 200 ? body : status;
  };

  test('gets pages, uploads and WebSockets over TLS, each with its own server name', async () => {
    await setRules(securePort, { protocol: 'https' });
    for (const host of [HOST, HOST, 'blog.localhost', HOST]) expect(await get(host)).toBe(`TLS for ${host}`);
    const body = 'x'.repeat(1_000_000);
    expect((await send(port(), { method: 'POST', body })).body).toHaveLength(body.length);
    const socket = new WebSocket(`ws://127.0.0.1:${port()}`, { headers: { host: HOST } });
    expect(String((await once(socket, 'message'))[0])).toBe('frame');
    socket.terminate();
  });

  test('gets HTTPS requests on the port for them, or on the main port while that is closed', async () => {
    await setRules(main.port, { 'https-port': String(securePort) });
    expect([await get(HOST), await get(HOST, OVER_HTTPS)]).toEqual(['main', `TLS for ${HOST}`]);
    await setRules(main.port, { 'https-port': String(await deafPort()) });
    expect(await get(HOST, OVER_HTTPS)).toBe('main');
    await setRules(main.port, { 'https-port': String(second.port) });
    expect([await get(HOST, OVER_HTTPS), await get(HOST)]).toEqual([503, 'main']);
  });

  test('serves each further port under its name, also while one is closed', async () => {
    const ports = [await deafPort(), second.port, securePort];
    await setRules(main.port, Object.fromEntries(ports.map((each) => [`port:${each}`, 'auto'])));
    const answers = [await get('blog.localhost')];
    for (const each of [...ports, main.port]) answers.push(await get(`${each}-blog.localhost`));
    expect(answers).toEqual(['main', 503, 'second', `TLS for ${securePort}-blog.localhost`, 404]);
  });

  test('keeps a further port to its networks and to those of the app', async () => {
    const [rule, name] = [{ [`port:${second.port}`]: 'http' }, `${second.port}-blog`];
    await setRules(main.port, { ...rule, [`allow:${second.port}`]: '10.8.0.0/24' });
    expect(await get(`${name}.localhost`)).toBe(403);
    expect(await get(`${name}.example.com`)).toBe('main');
    expect(await get('blog.localhost', { 'kith-web-port': second.port })).toBe('main');
    await setRules(main.port, { ...rule, allow: '10.8.0.0/24' });
    expect(await get(`${name}.localhost`)).toBe(403);
  });

  test('may answer late without a timeout, also on a kept connection', async () => {
    await setRules(main.port, {});
    await get(HOST);
    expect((await send(port(), { path: '/slow' })).body).toBe('main');
  });
});

test('health checks reach a port with or without TLS', async () => {
  for (const port of [securePort, main.port]) {
    const dyno = { host: '127.0.0.1', port, isHttp2: false, protocol: 'auto' } as const;
    const probe = { tag: 'http', path: '/', headers: [], content: '' } as const;
    expect(await probeHttp(probe, dyno, 60_000, new AbortController().signal)).toEqual({ tag: 'passed' });
  }
});
