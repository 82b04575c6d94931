import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { connect } from 'node:tls';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { hashPassword } from '../../../agent/lib/password-hash.ts';
import { ensureCertificate } from '../../../agent/network/router/agent-side/certificate.ts';
import { judge } from '../../../agent/network/router/gate/judge.ts';
import { Origins } from '../../../agent/network/router/gate/origins.ts';
import { dialWay } from '../../../agent/network/router/links/dial-way.ts';
import { PeerTls } from '../../../agent/network/router/links/peer-tls.ts';
import { introduce } from '../../../agent/sites/entrance/introduce.ts';
import type { AppId, PeerId } from '../../../src/ids.ts';
import { createSigner, publicKeyOf } from '../../../src/ledger/signing.ts';
import { routingRules } from '../../../src/ledger/traffic/routing-rules.ts';
import { writeInternalPortRequest } from '../../../src/network/routing/ports/internal-port-request.ts';
import { FRAME, writeFrame } from '../../../src/network/routing/published/datagram-frames.ts';
import type { RouteApp, RouteTable } from '../../../src/network/routing/table.ts';
import { certificateFor } from '../../helpers/certificates.ts';
import { send } from './helpers/client.ts';
import { httpDyno, type TestDyno } from './helpers/dynos.ts';
import { routePort } from './helpers/ports.ts';
import { APP, HOST, routeApp, startRouter, tableOf, target, type TestRouter } from './helpers/test-router.ts';

const SEED = Buffer.alloc(32, 1);
const MEMBER = createSigner(SEED).peer;
const OTHER = 'app-2' as AppId;
const ELSEWHERE = '192.0.2.0/24';

let router: TestRouter;
let dyno: TestDyno;
let tls: PeerTls;

beforeAll(async () => {
  router = await startRouter({}, { trustProxy: [] });
  dyno = await httpDyno(({ url, headers }, response) => {
    response.statusCode = Number(url?.slice(1)) || 200;
    response.end(JSON.stringify(headers));
  });
  const dir = join(router.dir, 'member');
  mkdirSync(join(dir, 'router'), { recursive: true });
  writeFileSync(join(dir, 'key'), SEED.toString('hex'));
  await ensureCertificate(dir);
  tls = new PeerTls(dir);
});
afterAll(() => Promise.all([router, dyno].map(async (each) => await each[Symbol.asyncDispose]())));

const web = () => target({ port: dyno.port });

function appWith(rules: Record<string, string>, app = APP): RouteApp {
  const policy = {
    canaryPercent: 0,
    hasAffinity: false,
    redirect: null,
    hsts: null,
    ...routingRules(new Map(Object.entries(rules))),
  };
  return routeApp([web()], { app, ...(Object.keys(rules).length > 0 && { policy }) });
}

function set(rules: Record<string, string>, fields: Partial<RouteTable> = {}): Promise<void> {
  const outsiders = { token: 'token', publicDomain: null, privateSuffixes: [] };
  return router.handle.setTable(
    tableOf(appWith(rules), { self: router.peer, members: [MEMBER], outsiders, ...fields }),
  );
}

const get = (headers: Record<string, string> = {}, path = '/') =>
  send(router.handle.httpPort, { path, headers });

/** Resolves with the start of the answer, or with "closed". */
function say(
  socket: Duplex,
  text: string | Uint8Array = `GET / HTTP/1.1\r\nHost: ${HOST}\r\n\r\n`,
): Promise<string> {
  onTestFinished(() => void socket.destroy());
  return new Promise((resolve) => {
    if (socket.destroyed) resolve('closed');
    for (const event of ['end', 'error', 'close']) socket.on(event, () => resolve('closed'));
    socket
      .once('data', (data: Buffer) => resolve(String(data)))
      .resume()
      .write(text);
  });
}

const link = () => connect({ ...tls.clientOptions(), host: '127.0.0.1', port: router.handle.proxyPort });
const forDyno = () => `GET / HTTP/1.1\r\nHost: ${HOST}\r\nkith-dyno: ${web().dyno}\r\n\r\n`;
const outsider = (address: string, token = 'token') =>
  introduce({ host: '127.0.0.1', port: router.handle.httpPort }, token, { address, port: 80 });

test("serves another router only while its key is a member's", async () => {
  await set({});
  const open = link();
  expect(await say(open, forDyno())).toContain('200 OK');
  await set({}, { members: [router.peer] });
  expect(await say(open, forDyno())).toBe('closed');
  expect(await say(link(), 'nonsense\r\n\r\n')).toBe('closed');
});

test('opens no link to another member than the one that it dialled', async () => {
  await set({});
  tls.setMembers({ [Buffer.from(publicKeyOf(router.peer)).toString('hex')]: router.peer });
  const dial = (peer: PeerId) =>
    new Promise((resolve) => {
      onTestFinished(
        dialWay(
          { tls, relayPath: '' },
          peer,
          { host: '127.0.0.1', port: router.handle.proxyPort },
          (result) => resolve(typeof result === 'string' ? result : 'open'),
        ),
      );
    });
  expect([await dial(router.peer), await dial(MEMBER)]).toEqual(['open', 'peer-stranger']);
});

test('a guarded dyno takes no request from a router that skipped the rules', async () => {
  await set({}, { guardedDynos: [web().dyno] });
  expect(await say(link(), forDyno())).toContain('HTTP/1.1 503');
});

test.for(['tcp', 'udp'])("cuts a removed member's %s connection to a service", async (protocol) => {
  await using datagrams = createSocket('udp4').bind(0, '127.0.0.1');
  await once(datagrams, 'listening');
  const up = protocol === 'tcp' ? web() : target({ port: datagrams.address().port });
  const key = { tag: 'service', name: `web/${protocol}` } as const;
  const services = { [key.name]: { ...routePort([up]), group: 'shop', port: 80 } };
  await set({}, { services });
  const open = link();
  expect(await say(open, writeInternalPortRequest({ key, dyno: up.dyno }))).toContain('101 Switching');
  await set({}, { services, members: [] });
  expect(await say(open, protocol === 'tcp' ? undefined : writeFrame(1, FRAME.ping))).toBe('closed');
});

test('a private name answers no request that an untrusted proxy has passed on', async () => {
  await set({}, { privateSuffixes: ['localhost'] });
  const host = 'blog.localhost';
  expect([(await get({ host })).status, (await get({ host, 'x-forwarded-for': '10.0.0.1' })).status]).toEqual(
    [200, 403],
  );
});

test('a private name answers no address outside the home', async () => {
  const core = { origins: new Origins({}, []), routes: { isPrivate: () => true } };
  const from = (address: string) =>
    judge({ core, table: tableOf(appWith({})), head: { headers: [] }, client: {}, address } as never, APP);
  expect([await from('10.0.0.1'), await from('203.0.113.9')]).toMatchObject([
    { tag: 'pass' },
    { answer: { status: 403 } },
  ]);
});

test("an allow rule holds for the app, for one of its ports, and behind another app's path", async () => {
  await set({ allow: ELSEWHERE });
  expect((await get()).status).toBe(403);
  await set(
    {},
    { apps: { [APP]: appWith({ 'path:/other': OTHER }), [OTHER]: appWith({ allow: ELSEWHERE }, OTHER) } },
  );
  expect([(await get()).status, (await get({}, '/other')).status]).toEqual([200, 403]);
  await set({ 'port:81': 'http', 'allow:81': ELSEWHERE });
  expect((await get({ host: '81-blog.localhost' })).status).toBe(403);
});

test("a login needs the user's own password, and an exempt path carries no claimed identity", async () => {
  await set({ 'basic-auth:ada': await hashPassword(Buffer.from('right')), exempt: '/open' });
  const statuses = [];
  for (const login of ['', 'ada:wrong', 'ada:right', 'ada:wrong', 'eve:right'])
    statuses.push((await get({ authorization: `Basic ${btoa(login)}` })).status);
  expect(statuses).toEqual([401, 401, 200, 401, 401]);
  expect((await get({}, '/open/../a')).status).toBe(401);
  expect(await get({ 'remote-user': 'claimed' }, '/open')).toMatchObject({
    status: 200,
    body: expect.not.stringContaining('claimed'),
  });
});

test('a client that must wait after wrong passwords does not come in', async () => {
  const core = {
    origins: new Origins({}, []),
    routes: { isPrivate: () => false },
    passwords: { check: () => 'too-many' },
  };
  const head = {
    host: HOST,
    target: '/',
    headers: [{ key: 'authorization', value: `Basic ${btoa('ada:x')}` }],
  };
  const table = tableOf(appWith({ 'basic-auth:ada': 'hash' }));
  expect(await judge({ core, table, head, client: {}, address: '10.0.0.1' } as never, APP)).toMatchObject({
    answer: { status: 429 },
  });
});

test('forward auth admits a request only if an allowed server agrees', async () => {
  const status = async (verdict: number, allowedNetworks = ['127.0.0.1/32']) => {
    await set({ 'forward-auth': `http://127.0.0.1:${dyno.port}/${verdict}` }, { allowedNetworks });
    return (await get()).status;
  };
  expect([await status(204), await status(302), await status(401), await status(204, [])]).toEqual([
    200, 302, 401, 503,
  ]);
});

test("an entrance's visitor needs the agent's token, and reaches only public names", async () => {
  await set({});
  await expect(outsider('192.0.2.1', 'wrong')).rejects.toThrow('did not accept');
  expect(await say(await outsider('192.0.2.1'))).toContain('200 OK');
  expect(await say(await outsider('192.0.2.1'), 'GET / HTTP/1.1\r\nHost: blog.localhost\r\n\r\n')).toContain(
    'HTTP/1.1 404',
  );
});

test("an entrance's visitor gets no certificate for a private name", async () => {
  router.handle.setCerts({ certs: {}, ofDomains: {}, ofApps: {}, fallback: await certificateFor(HOST) });
  await set({});
  const visit = async (servername: string) =>
    say(connect({ socket: await outsider('192.0.2.1'), servername, rejectUnauthorized: false }));
  expect([await visit(HOST), await visit('blog.localhost')]).toEqual([
    expect.stringContaining('200 OK'),
    'closed',
  ]);
});

test('no address that an entrance claims counts as allowed or as at home', async () => {
  await set({});
  expect(await say(await outsider('10.1.2.3'))).not.toContain('10.1.2.3');
  await set({ allow: ELSEWHERE });
  expect(await say(await outsider('192.0.2.1'))).toContain('HTTP/1.1 403');
});
