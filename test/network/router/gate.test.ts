import { once } from 'node:events';
import {
  Agent,
  request,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type OutgoingHttpHeaders,
} from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { hashPassword } from '../../../agent/lib/password-hash.ts';
import type { AppId } from '../../../src/ids.ts';
import { routingRules } from '../../../src/ledger/traffic/routing-rules.ts';
import type { RouteApp, RouteTable, RouteTarget } from '../../../src/network/routing/table.ts';
import { eventually } from '../../helpers/eventually.ts';
import { send, sendRaw, type Reply, type RequestOptions } from './helpers/client.ts';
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

type Rules = Readonly<Record<string, string>>;
type Seen = {
  readonly by: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
};

const OTHER = 'app-2' as AppId;
const PROXY = '127.0.0.2';
const CONTAINER = '127.0.2.5';
const LAPTOP = '127.0.0.9';

let near: TestRouter;
let far: TestRouter;
let dyno: TestDyno;
let other: TestDyno;
let checks: Seen[] = [];

beforeAll(async () => {
  [near, far, dyno, other] = await Promise.all([
    startRouter(PATIENT, { trustProxy: [PROXY, '127.0.2.0/23'] }),
    startRouter({ ...PATIENT, firstByteMs: 40, idleMs: 40 }),
    httpDyno(
      (incoming, response) => {
        const { url = '', headers } = incoming;
        let body = '';
        incoming.on('data', (chunk: Buffer) => (body += chunk.toString()));
        if (url !== '/never')
          incoming.on('end', () =>
            setTimeout(
              () => response.end(JSON.stringify({ by: 'blog', url, headers, body })),
              url === '/slow' ? 300 : 0,
            ),
          );
      },
      {
        onUpgrade(_request, socket) {
          socket.write(
            'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n',
          );
          setTimeout(() => socket.end('late frame'), 300);
        },
      },
    ),
    // An auth server at the paths of Authelia and Authentik, and an ordinary app elsewhere.
    httpDyno(({ url = '', headers }, response) => {
      const seen = { by: 'other', url, headers, body: '' };
      if (!/forward-auth|\/auth\/caddy/.test(url)) {
        response.end(JSON.stringify(seen));
        return;
      }
      checks.push(seen);
      if (headers.cookie === 'session=ada')
        response.writeHead(200, {
          'Remote-User': 'ada',
          'X-Extra': 'yes',
          'X-Noise': 'no',
          'Set-Cookie': 'session=fresh',
        });
      else
        response.writeHead(302, { Location: 'https://auth.example.com/?rd=x', 'Set-Cookie': ['a=1', 'b=2'] });
      response.end('Found');
    }),
  ]);
});

afterAll(async () => {
  await Promise.all([near, far, dyno, other].map((each) => each[Symbol.asyncDispose]()));
});

function appWith(rules: Rules, up: RouteTarget, fields: Partial<RouteApp> = {}): RouteApp {
  const policy = {
    canaryPercent: 0,
    hasAffinity: false,
    redirect: null,
    hsts: null,
    ...routingRules(new Map(Object.entries(rules))),
  };
  return routeApp([up], { ...(Object.keys(rules).length === 0 ? {} : { policy }), ...fields });
}

async function setRules(rules: Rules, ofOther: Rules = {}, fields: Partial<RouteTable> = {}): Promise<void> {
  checks = [];
  const blog = appWith(rules, target({ port: dyno.port }));
  const apps = {
    [APP]: blog,
    [OTHER]: appWith(ofOther, target({ port: other.port }), { app: OTHER, name: 'other' }),
  };
  const hosts = { [HOST]: APP, '*.example.com': APP, 'example.com': APP };
  await near.handle.setTable(tableOf(blog, { apps, hosts, dynoNetworks: ['127.0.2.0/24'], ...fields }));
}

function get(options: RequestOptions = {}): Promise<Reply> {
  return send(near.handle.httpPort, options);
}

async function seenBy(options: RequestOptions): Promise<Seen> {
  return JSON.parse((await get(options)).body) as Seen;
}

function statusFrom(localAddress: string, headers: OutgoingHttpHeaders = {}): Promise<number> {
  return new Promise((resolve, reject) => {
    const options = { host: '127.0.0.1', port: near.handle.httpPort, localAddress, agent: false };
    request({ ...options, headers: { host: HOST, ...headers } }, (response) =>
      resolve(response.resume().statusCode ?? 0),
    )
      .on('error', reject)
      .end();
  });
}

function basic(login: string): OutgoingHttpHeaders {
  return { authorization: `Basic ${Buffer.from(login).toString('base64')}` };
}

test('a private name answers the home and dynos, but no request from outside or through an untrusted tunnel', async () => {
  const challenges = {
    'blog.localhost': [{ token: 't', authorization: 't.key', expiresAt: Number.MAX_SAFE_INTEGER }],
  };
  await setRules({}, {}, { privateSuffixes: ['localhost'], challenges });
  const host = 'Blog.localhost.:80';
  const outside = { 'x-forwarded-for': '203.0.113.9' };
  const atHome = { 'x-forwarded-for': '192.168.1.9' };
  expect(await statusFrom(LAPTOP, { host })).toBe(200);
  // The dyno now has a kept connection, so these requests could take the shortcut.
  for (const name of ['cf-connecting-ip', 'tailscale-funnel-request', 'forwarded', 'x-forwarded-for'])
    expect(await statusFrom(LAPTOP, { host, [name]: '192.168.1.9' }), name).toBe(403);
  expect(await statusFrom(CONTAINER, { host })).toBe(200);
  expect(await statusFrom(CONTAINER, { host, ...atHome })).toBe(403);
  expect(await statusFrom(PROXY, { host, ...atHome })).toBe(200);
  expect(await statusFrom(PROXY, { host, ...outside })).toBe(403);
  expect(await statusFrom(PROXY, outside)).toBe(200);
  expect((await get({ path: '/.well-known/acme-challenge/t', headers: { host, ...outside } })).body).toBe(
    't.key',
  );
  await eventually(() =>
    near.lines.find((line) => /status=403 .* rule="private name: 203.0.113.9 is outside/.test(line)),
  );
});

test('allowed networks hold for HTTP/2 and WebSockets, and include dynos only by name', async () => {
  const statuses = (): Promise<number[]> => Promise.all([LAPTOP, CONTAINER].map((from) => statusFrom(from)));
  for (const [allow, expected] of Object.entries({
    '127.0.0.0/8': [200, 403],
    home: [200, 403],
    dynos: [403, 200],
    [CONTAINER]: [403, 200],
    '10.0.0.0/8': [403, 403],
  })) {
    await setRules({ allow });
    expect(await statuses(), allow).toEqual(expected);
  }
  expect(await statusFrom(PROXY, { 'x-forwarded-for': '10.1.1.1' })).toBe(200);
  expect(await statusFrom(CONTAINER, { 'x-forwarded-for': '10.1.1.1' })).toBe(403);
  expect((await get({ headers: { connection: 'upgrade', upgrade: 'websocket' } })).status).toBe(403);
  const session = connectHttp2(`http://127.0.0.1:${near.handle.httpPort}`);
  const [headers] = (await once(session.request({ ':authority': HOST }), 'response')) as [
    IncomingHttpHeaders,
  ];
  session.destroy();
  expect(headers[':status']).toBe(403);
});

test('deny refuses the address that the client cannot choose, in any spelling', async () => {
  await setRules({ deny: `${LAPTOP},203.0.113.0/24,2001:db8:1:2::/64`, allow: '0.0.0.0/0,::/0' });
  const behindProxy = (list: string): Promise<number> => statusFrom(PROXY, { 'x-forwarded-for': list });
  expect([await statusFrom(LAPTOP), await statusFrom('127.0.0.10')]).toEqual([403, 200]);
  for (const list of [
    '203.0.113.9',
    '::ffff:203.0.113.9',
    '::ffff:cb00:7109',
    '203.0.113.9:4711',
    '[2001:DB8:1:2::9]:1',
    '198.51.100.1, 203.0.113.9',
  ])
    expect(await behindProxy(list), list).toBe(403);
  for (const list of ['198.51.100.1', '2001:db8:1:3::9', '203.0.113.9, 198.51.100.1'])
    expect(await behindProxy(list), list).toBe(200);
  await setRules({ deny: '::/0' });
  for (const list of ['203.0.113.9', '::ffff:203.0.113.9']) expect(await behindProxy(list), list).toBe(200);
  expect(await behindProxy('2001:db8::1')).toBe(403);
  await setRules({ deny: LAPTOP });
  expect(await statusFrom(LAPTOP, { 'x-forwarded-for': '198.51.100.1' })).toBe(403);
  expect(await statusFrom('127.0.0.10', { 'x-forwarded-for': LAPTOP })).toBe(200);
});

test('a new deny applies to connections that are already open', async () => {
  await setRules({});
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  const session = connectHttp2(`http://127.0.0.1:${near.handle.httpPort}`);
  const statuses = async (): Promise<unknown> => {
    const asked = request({ host: '127.0.0.1', port: near.handle.httpPort, agent, headers: { host: HOST } });
    const [response] = (await once(asked.end(), 'response')) as [IncomingMessage];
    await once(response.resume(), 'end');
    const [headers] = (await once(session.request({ ':authority': HOST }).resume(), 'response')) as [
      IncomingHttpHeaders,
    ];
    return [response.statusCode, headers[':status'], asked.reusedSocket];
  };
  await statuses();
  // The dyno now has a kept connection, so these requests take the shortcut.
  expect(await statuses()).toEqual([200, 200, true]);
  await setRules({ deny: '127.0.0.1' });
  expect(await statuses()).toEqual([403, 403, true]);
  session.destroy();
  agent.destroy();
});

test('basic auth tells the app the user but not the password, and exempts only plain paths', async () => {
  await setRules({
    'basic-auth:ada': await hashPassword(Buffer.from('pä:ss')),
    exempt: '/health',
    keepalive: 'all',
  });
  expect((await get()).headers['www-authenticate']).toBe('Basic realm="blog", charset="UTF-8"');
  expect((await get({ headers: basic('ada:wrong') })).status).toBe(401);
  const forged = { Remote_User: 'root', connection: 'remote-user' };
  const body = 'x'.repeat(200_000);
  const seen = await seenBy({ method: 'POST', body, headers: { ...basic('ada:pä:ss'), ...forged } });
  expect(seen.body).toBe(body);
  expect(Object.entries(seen.headers).filter(([key]) => /remote|authoriz/.test(key))).toEqual([
    ['remote-user', 'ada'],
  ]);
  expect((await get({ headers: basic('bob:pä:ss') })).status).toBe(401);
  expect(
    (await seenBy({ path: '/health/db', headers: { 'remote-user': 'root' } })).headers,
  ).not.toHaveProperty('remote-user');
  expect((await get({ path: '/health/%2e%2e/admin' })).status).toBe(401);
  // Even with `keepalive=all`, because a server that ignores the body would run it as the next request.
  expect((await seenBy({ path: '/health', method: 'POST', body: 'x' })).headers.connection).toBe('close');
});

test.each(['app', 'url'])(
  'forward auth through an %s passes redirects, cookies and identity',
  async (kind) => {
    const server = kind === 'app' ? OTHER : `http://127.0.0.1:${other.port}`;
    const rules = { 'forward-auth': `${server}/api/authz/forward-auth`, 'auth-headers': 'x-extra' };
    await setRules(rules, { allow: '10.0.0.0/8' }, { allowedNetworks: ['127.0.0.1'] });
    const forged = { 'remote-groups': 'admins', 'x-extra': 'forged', 'x-forwarded-uri': '/public' };
    const refused = await get({
      path: '/a?b=1',
      method: 'POST',
      body: 'x',
      headers: { ...forged, 'x-forwarded-for': '10.0.0.1' },
    });
    expect(refused).toMatchObject({
      status: 302,
      body: 'Found',
      headers: { location: 'https://auth.example.com/?rd=x', 'set-cookie': ['a=1', 'b=2'] },
    });
    expect(checks[0]?.headers).toMatchObject({
      'x-forwarded-method': 'POST',
      'x-forwarded-proto': 'http',
      'x-forwarded-host': HOST,
      'x-forwarded-uri': '/a?b=1',
      'x-forwarded-for': '0.0.0.0',
    });
    const admitted = await get({
      method: 'POST',
      body: 'form',
      headers: { ...forged, cookie: 'session=ada' },
    });
    expect(admitted.headers['set-cookie']).toEqual(['session=fresh']);
    const { headers, body } = JSON.parse(admitted.body) as Seen;
    expect([
      body,
      headers['remote-user'],
      headers['x-extra'],
      headers['remote-groups'],
      headers['x-noise'],
    ]).toEqual(['form', 'ada', 'yes', undefined, undefined]);
  },
);

test("the auth server judges one of the app's own hostnames, whatever a proxy passes on", async () => {
  const rules = { 'forward-auth': `${OTHER}/api/authz/forward-auth` };
  await setRules(rules);
  for (const named of ['open.example.org', 'example.com'])
    await statusFrom(PROXY, { host: 'blog.localhost', 'x-forwarded-host': named });
  expect(checks.map(({ headers }) => [headers['x-forwarded-host'], headers['x-original-url']])).toEqual([
    ['blog.localhost', 'http://blog.localhost/'],
    ['example.com', 'http://example.com/'],
  ]);
});

test('forward auth fails closed if its server is gone, down or in a network that is not allowed', async () => {
  const headers = { cookie: 'session=ada' };
  for (const [server, allowedNetworks] of [
    ['gone', []],
    [`http://127.0.0.1:${await deafPort()}`, ['127.0.0.1']],
    [`http://127.0.0.1:${other.port}`, []],
  ] as const) {
    await setRules({ 'forward-auth': `${server}/api/authz/forward-auth` }, {}, { allowedNetworks });
    expect((await get({ headers })).status, server).toBe(503);
  }
  expect(checks).toEqual([]);
});

test("Authentik's outpost path goes to Authentik, and never to the app", async () => {
  await setRules({ 'forward-auth': `${OTHER}/outpost.goauthentik.io/auth/caddy` });
  const path = '/outpost.goauthentik.io/callback?code=1';
  expect(await seenBy({ path })).toMatchObject({ by: 'other', url: path, headers: { host: HOST } });
  expect(
    (await get({ path: '/outpost.goauthentik.io/../admin', headers: { cookie: 'session=ada' } })).status,
  ).toBe(404);
});

test('a domain redirects with its path, port and method', async () => {
  await setRules({
    'redirect:*.example.com': 'example.com',
    'redirect:example.com': 'https://example.org/new',
  });
  const moved = await get({ path: '/a?b=1', headers: { host: 'www.example.com:8001' } });
  expect([moved.status, moved.headers.location]).toEqual([301, 'http://example.com:8001/a?b=1']);
  const posted = await get({ path: '/a', method: 'POST', headers: { host: 'example.com' } });
  expect([posted.status, posted.headers.location]).toEqual([308, 'https://example.org/new/a']);
  expect((await get()).status).toBe(200);
});

test("a path goes to another app, under that app's rules", async () => {
  const rules = { [`path:${HOST}/api`]: OTHER, 'path:/old': 'gone' };
  await setRules(rules);
  const served = await Promise.all(
    ['/api', '/api/a%2Fb?x', '/apis', '/api/../admin'].map((path) => seenBy({ path })),
  );
  expect(served.map(({ by }) => by)).toEqual(['other', 'other', 'blog', 'blog']);
  expect((await seenBy({ path: '/api', headers: { host: 'example.com' } })).by).toBe('blog');
  expect((await get({ path: '/old' })).status).toBe(404);
  await setRules(rules, { allow: '10.0.0.0/8' });
  expect((await get({ path: '/api' })).status).toBe(403);
  await setRules(rules, { deny: '127.0.0.1' });
  expect([(await get()).status, (await get({ path: '/api' })).status]).toEqual([200, 403]);
  await setRules({ ...rules, deny: '127.0.0.1' });
  expect((await get({ path: '/api' })).status).toBe(403);
});

test("a path keeps its domain's allowed networks and login, in every protocol and spelling", async () => {
  const path = { 'path:/api': OTHER };
  const statuses = async (): Promise<number[]> => {
    const session = connectHttp2(`http://127.0.0.1:${near.handle.httpPort}`);
    const [headers] = await once(session.request({ ':authority': HOST, ':path': '/api' }), 'response');
    session.destroy();
    const replies = await Promise.all([
      get({ path: '/api', headers: { connection: 'upgrade', upgrade: 'websocket' } }),
      ...['/api', '/api/x?y', '/%61pi', '//api', '/api/hook/../x', '/api/hook/%2e%2e/x'].map((each) =>
        get({ path: each }),
      ),
    ]);
    return [...new Set([Number(headers[':status']), ...replies.map(({ status }) => status)])];
  };
  await setRules({ ...path, allow: '10.0.0.0/8', exempt: '/api' }, { allow: 'home' });
  expect(await statuses()).toEqual([403]);
  const ada = { ...path, 'basic-auth:ada': await hashPassword(Buffer.from('a')) };
  await setRules({ ...ada, exempt: '/api/hook' }, { keepalive: 'all' });
  expect(await statuses()).toEqual([401]);
  const seen = await seenBy({ path: '/api', headers: basic('ada:a') });
  expect([seen.by, seen.headers['remote-user'], seen.headers.authorization]).toEqual([
    'other',
    'ada',
    undefined,
  ]);
  const hook = await seenBy({
    path: '/api/hook',
    method: 'POST',
    body: 'x',
    headers: { 'remote-user': 'root' },
  });
  expect([hook.by, hook.headers['remote-user'], hook.headers.connection]).toEqual([
    'other',
    undefined,
    'close',
  ]);
});

test("a path's own login replaces its domain's, and does not get that password", async () => {
  const hash = await hashPassword(Buffer.from('a'));
  const ada = { 'path:/api': OTHER, 'basic-auth:ada': hash, exempt: '/api' };
  await setRules(ada, { 'basic-auth:bob': hash, exempt: '/api/open' });
  expect((await get({ path: '/api', headers: basic('ada:a') })).status).toBe(401);
  expect((await seenBy({ path: '/api', headers: basic('bob:a') })).by).toBe('other');
  const passed = async (login: string): Promise<boolean> =>
    'authorization' in (await seenBy({ path: '/api/open', headers: basic(login) })).headers;
  expect([await passed('ada:a'), await passed('robot:a')]).toEqual([false, true]);
});

test('forward auth guards a path, unless the path leads to the auth server', async () => {
  const rules = { 'path:/sso': OTHER };
  for (const server of [`${OTHER}/forward-auth`, `http://${HOST}:81/sso/forward-auth`]) {
    await setRules({ ...rules, 'forward-auth': server });
    expect((await seenBy({ path: '/sso/login' })).by).toBe('other');
  }
  const url = `http://127.0.0.1:${other.port}/forward-auth`;
  await setRules({ ...rules, 'forward-auth': url }, {}, { allowedNetworks: ['127.0.0.0/8'] });
  expect((await get({ path: '/sso' })).status).toBe(302);
  expect(await seenBy({ path: '/sso', headers: { cookie: 'session=ada' } })).toMatchObject({
    by: 'other',
    headers: { 'remote-user': 'ada' },
  });
});

test("the far router follows the app's timeouts, and refuses a near router that skipped the rules", async () => {
  const members = [near.peer, far.peer];
  const local = target({ port: dyno.port, peer: far.peer });
  await far.handle.setTable(
    tableOf(routeApp([local]), { self: far.peer, members, guardedDynos: [local.dyno] }),
  );
  const remote = { ...local, local: false, port: far.handle.proxyPort };
  const through = (rules: Rules): Promise<void> =>
    near.handle.setTable(tableOf(appWith(rules, remote), { self: near.peer, members }));
  await through({});
  expect((await get()).status).toBe(503);
  await through({ timeout: '60', idle: '60' });
  const upgrade = `GET / HTTP/1.1\r\nHost: ${HOST}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n`;
  const upload = request({
    host: '127.0.0.1',
    port: near.handle.httpPort,
    method: 'PUT',
    headers: { host: HOST },
    agent: false,
  });
  upload.write('first');
  setTimeout(() => upload.end('second'), 300);
  const [slow, frames, [uploaded]] = await Promise.all([
    get({ path: '/slow' }),
    sendRaw(near.handle.httpPort, upgrade),
    once(upload, 'response'),
  ]);
  expect([slow.status, (uploaded as { statusCode: number }).statusCode]).toEqual([200, 200]);
  expect(frames).toContain('late frame');
  await setRules({ timeout: '0.05' });
  expect((await get({ path: '/never' })).status).toBe(503);
  await eventually(() => near.lines.find((line) => line.includes('code=H12')));
});

test('a body that arrives during the login check reaches a dyno over an open link to another host', async () => {
  const members = [near.peer, far.peer];
  const local = target({ port: dyno.port, peer: far.peer });
  await far.handle.setTable(tableOf(routeApp([local]), { self: far.peer, members }));
  const app = appWith(
    { 'forward-auth': `http://127.0.0.1:${other.port}/forward-auth`, timeout: '60', idle: '60' },
    { ...local, local: false, port: far.handle.proxyPort },
  );
  await near.handle.setTable(tableOf(app, { self: near.peer, members, allowedNetworks: ['127.0.0.1'] }));
  const headers = { cookie: 'session=ada' };
  // Opens the link.
  await get({ headers });
  for (const body of ['form', 'x'.repeat(200_000)])
    expect((await seenBy({ method: 'POST', body, headers })).body).toBe(body);
});
