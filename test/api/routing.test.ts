import { expect, test } from 'vitest';
import { mustFindApp } from '../../src/api/app.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import { compresses } from '../../src/ledger/traffic/routing-rules.ts';
import { routingResource } from '../../src/api/routing/routing.ts';
import { app as appWith, release, slugOf } from './resources/builders.ts';
import { as, tokenFor } from './callers.ts';
import { startApi, type Answer, type Harness } from './harness.ts';
import { runKith } from '../cli/run-kith.ts';
import { bypassProblems } from '../../src/monitoring/problems/checks/ways.ts';

const BOB = 'bob@example.com';

type Caller = (method: 'PATCH', path: string, body: unknown) => Promise<Answer>;

function set(call: Caller, app: string, rules: Record<string, string | null>): Promise<Answer> {
  return call('PATCH', `/kith/apps/${app}/routing`, { rules });
}

/** The admin owns "blog", and the member Bob owns "shop". */
async function stage(api: Harness): Promise<{ admin: Caller; bob: ReturnType<typeof as> }> {
  const bob = as(api, tokenFor(api, BOB, { role: 'member' }));
  await api.call('POST', '/apps', { name: 'blog' });
  await bob('POST', '/apps', { name: 'shop' });
  for (const hostname of ['example.com', 'www.example.com'])
    await bob('POST', '/apps/shop/domains', { hostname });
  return { admin: (...args) => api.call(...args), bob };
}

async function rulesOf(api: Harness, path: string): Promise<Record<string, string>> {
  return ((await api.call('GET', `/kith/apps/${path}`)).body as { rules: Record<string, string> }).rules;
}

async function problems(api: Harness): Promise<string> {
  return JSON.stringify((await api.call('GET', '/kith/doctor')).body);
}

test('stores rules in one spelling, and shows a password only as a hash that another app accepts', async () => {
  await using api = await startApi();
  const { admin } = await stage(api);
  await set(admin, 'blog', {
    allow: 'home, 10.0.0.0/8',
    'basic-auth:ada': 'secret',
    exempt: '/a/*',
    timeout: '300',
  });
  const shown = { allow: 'home,10.0.0.0/8', 'basic-auth:ada': '(hidden)', exempt: '/a', timeout: '5m' };
  expect(await rulesOf(api, 'blog/routing')).toEqual(shown);
  const hashed = await rulesOf(api, 'blog/routing/hashes');
  expect(hashed['basic-auth:ada']).toMatch(/^\$scrypt\$/);
  await set(admin, 'shop', hashed);
  expect(await rulesOf(api, 'shop/routing/hashes')).toEqual(hashed);
  await set(admin, 'shop', {
    'forward-auth': 'http://blog.localhost:8001/verify',
    allow: null,
    timeout: null,
  });
  expect(await rulesOf(api, 'shop/routing')).toEqual({ exempt: '/a', 'forward-auth': 'blog/verify' });
});

test('rejects invalid rules, and changes nothing', async () => {
  await using api = await startApi();
  const { admin } = await stage(api);
  for (const rules of [
    { speed: 'high' },
    { allow: '10.0.0.0/33' },
    { allow: '' },
    { deny: 'home' },
    { 'deny+': '' },
    { 'deny+': null },
    { timeout: '0' },
    { keepalive: 'yes' },
    { exempt: '/' },
    { exempt: '/a/../b' },
    { 'basic-auth': 'ada:secret' },
    { 'basic-auth:ada': '(hidden)' },
    { 'basic-auth:ada': 'secret', 'forward-auth': 'blog/verify' },
    { 'auth-headers': 'X-Forwarded-For' },
    { 'forward-auth': 'http://10.9.9.9/verify' },
    { 'forward-auth': 'shop/verify' },
    { 'redirect:example.org': 'example.com' },
    { 'redirect:example.com': 'www.example.com', 'redirect:www.example.com': 'https://example.com' },
    { 'path:example.com': 'blog' },
  ])
    expect((await set(admin, 'shop', { idle: '1h', ...rules })).status, JSON.stringify(rules)).toBe(422);
  expect(await rulesOf(api, 'shop/routing')).toEqual({});
});

test('an app cannot have both access rules and an internal port for web', async () => {
  await using api = await startApi();
  const { admin } = await stage(api);
  await set(admin, 'blog', { allow: 'home' });
  expect((await api.call('POST', '/kith/apps/blog/ports', { type: 'web' })).status).toBe(409);
  await api.call('POST', '/kith/apps/shop/ports', { type: 'web' });
  expect((await set(admin, 'shop', { allow: 'home' })).status).toBe(422);
});

test('a path or login through another app needs the right to operate it, and ends with that right', async () => {
  await using api = await startApi();
  const { admin, bob } = await stage(api);
  const rules = { 'path:example.com/blog': 'blog', 'forward-auth': 'blog/verify' };
  const ended = { 'forward-auth': '(gone)/verify' };
  expect((await set(bob, 'shop', rules)).status).toBe(403);
  await api.call('POST', '/apps/blog/collaborators', { user: BOB });
  expect((await set(bob, 'shop', rules)).status).toBe(200);
  await set(admin, 'blog', { 'from:shop': null });
  expect(await rulesOf(api, 'shop/routing')).toEqual(ended);
  await set(bob, 'shop', rules);
  await api.call('DELETE', `/apps/blog/collaborators/${BOB}`);
  expect(await rulesOf(api, 'shop/routing')).toEqual(ended);
  expect(await problems(api)).toContain('nobody can log in');
});

test("a path follows its app's rename, and goes with its domain", async () => {
  await using api = await startApi();
  const { admin } = await stage(api);
  await set(admin, 'shop', {
    'path:example.com/a': 'blog',
    'path:/b': 'blog',
    'redirect:example.com': 'example.org',
  });
  await api.call('PATCH', '/apps/blog', { name: 'news' });
  await api.call('DELETE', '/apps/shop/domains/example.com');
  expect(await rulesOf(api, 'shop/routing')).toEqual({ 'path:/b': 'news' });
  await api.call('DELETE', '/apps/news');
  expect(await problems(api)).toContain('that path answers 404');
});

test('deny+ keeps the other entries and rules, and deny warns of those that it drops', async () => {
  await using api = await startApi();
  const { admin } = await stage(api);
  await set(admin, 'blog', { timeout: '5m', 'deny+': '203.0.113.7' });
  const added = await set(admin, 'blog', { 'deny+': '2001:db8::/64, 203.0.113.7' });
  expect(added.body).not.toHaveProperty('warnings');
  expect(await rulesOf(api, 'blog/routing')).toEqual({ timeout: '5m', deny: '203.0.113.7,2001:db8::/64' });
  expect(await set(admin, 'blog', { deny: '2001:db8::/64' })).toHaveProperty('body.warnings', [
    'This takes 203.0.113.7 off the addresses that blog refuses',
  ]);
});

test('takes rules for web ports only if they are valid', async () => {
  await using api = await startApi();
  const { admin } = await stage(api);
  const rules = {
    protocol: 'https',
    'https-port': '443',
    'port:81': 'auto',
    'allow:81': 'home',
    timeout: 'none',
  };
  await set(admin, 'blog', rules);
  expect(await rulesOf(api, 'blog/routing')).toEqual(rules);
  for (const [key, value] of Object.entries({
    'port:081': 'http',
    'port:82': 'ftp',
    'https-port': '65536',
    'allow:81': 'all',
  }))
    expect((await set(admin, 'blog', { [key]: value })).status).toBe(422);
});

test('the current slug decides the default of buffering', async () => {
  await using api = await startApi();
  const plain = release(1, { slug: slugOf() });
  const buffered = release(2, { slug: { ...slugOf(), wantsBuffering: true } });
  const apps = [plain, buffered].map(({ id }) => appWith([plain, buffered], { current: id }));
  expect(apps.map((app) => routingResource(api.localPeer.view(), app, null).buffering_default)).toEqual([
    'off',
    'on',
  ]);
});

test('every app compresses until a rule turns that off', async () => {
  await using api = await startApi();
  const { admin } = await stage(api);
  const blog = (): App => mustFindApp(api.localPeer.view(), 'blog');
  const shown = routingResource(api.localPeer.view(), blog(), null);
  expect([shown.rules, shown.compression_default, compresses(blog())]).toEqual([{}, 'on', true]);
  expect((await set(admin, 'blog', { compression: 'gzip' })).status).toBe(422);
  expect((await set(admin, 'blog', { compression: 'off' })).status).toBe(200);
  expect(compresses(blog())).toBe(false);
  expect(compresses(appWith([], {}))).toBe(true);
});

test('rules for headers refuse what would break a response', async () => {
  await using api = await startApi();
  const { admin } = await stage(api);
  const rules = { 'header:X-Frame-Options': ' DENY', 'remove-headers': 'Server, ETag' };
  expect((await set(admin, 'blog', rules)).status).toBe(200);
  for (const refused of [
    { 'header:X-A': 'a\r\nSet-Cookie: b' },
    { 'header:X-A': 'a'.repeat(4_097) },
    { 'header:X-A': 'a'.repeat(4_096), 'header:X-B': 'a'.repeat(4_096) },
    { 'header:X A': 'a' },
    { header: 'a' },
    { 'header:Content-Length': '1' },
    { 'header:Kith-Error': 'a' },
    { 'header:Set-Cookie': 'a=b' },
    { 'remove-headers': 'server,Transfer-Encoding' },
    { 'remove-headers': 'content-encoding' },
  ])
    expect((await set(admin, 'blog', refused)).status).toBe(422);
  expect(Object.fromEntries(mustFindApp(api.localPeer.view(), 'blog').routing)).toEqual({
    'header:x-frame-options': 'DENY',
    'remove-headers': 'server,etag',
  });
});

test('routing:unset says when it opens an app or finds no rule, and still succeeds', async () => {
  await using api = await startApi();
  const { admin } = await stage(api);
  const env = { KITH_HOST: api.url, KITH_TOKEN: tokenFor(api, 'ann@example.com') };
  const unset = async (key: string) => {
    const { status, stderr } = await runKith(['routing:unset', key, '-a', 'blog'], { env });
    expect(status).toBe(0);
    return stderr;
  };
  await set(admin, 'blog', { 'basic-auth:ada': 'a', 'basic-auth:bob': 'b', allow: 'home' });
  expect(await unset('basic-auth:adda')).toContain('... not set: basic-auth:adda');
  expect(await unset('basic-auth:ada')).toMatch(/done\n$/);
  expect(await unset('basic-auth:bob')).toContain('without a login');
  expect(await unset('allow')).toContain('to every network');
  await set(admin, 'blog', {
    'forward-auth': 'shop/verify',
    'auth-headers': 'X-User',
    'port:81': 'http',
    'allow:81': 'home',
  });
  expect(await unset('allow:81')).toContain('opens port 81');
  expect(await unset('auth-headers')).toContain('forge x-user');
  expect(await unset('forward-auth')).toContain('without a login');
});

test('names a published port that skips a login, whether the port or the login comes first', async () => {
  await using api = await startApi();
  const { admin } = await stage(api);
  const publish = (port: number) =>
    api.call('POST', '/kith/apps/blog/published-ports', { type: 'web', port });
  await publish(8096);
  expect(await problems(api)).not.toContain('way_past_rules');
  expect((await set(admin, 'blog', { 'basic-auth:ada': 'a' })).body).toMatchObject({
    notes: [expect.stringMatching(/8096.*Remote-User/)],
    ways_in: [{ kind: 'published_port', skips: 'login' }],
  });
  expect(await problems(api)).toContain('ports:unpublish 8096/tcp -a blog');
  expect((await publish(8097)).body).toMatchObject({
    problems: [{ id: 'way_past_rules', severity: 'warning' }],
  });
});

test("finds the ways past a login through the host's network and a VPN's port", async () => {
  await using api = await startApi();
  const { admin } = await stage(api);
  const found = () =>
    bypassProblems(api.localPeer.view(), []).map(({ severity, message }) => `${severity} ${message}`);
  const grant = (privilege: object) =>
    admin('PATCH', '/kith/apps/blog/containers/web', { port: 8080, privileges: [privilege] });
  await set(admin, 'blog', { 'basic-auth:ada': 'a' });
  expect((await grant({ kind: 'host_network' })).body).toMatchObject({
    warnings: [expect.stringContaining('skips the login')],
  });
  expect(found()).toEqual([expect.stringMatching(/^warning.*host's network/)]);
  await grant({ kind: 'network_of', app: await api.deployedApp('vpn'), type: 'worker' });
  for (const inside of [8080, 6881])
    await api.call('POST', '/kith/apps/vpn/published-ports', { type: 'worker', port: inside + 1, inside });
  expect(found()).toEqual([expect.stringMatching(/^warning.*8081\/tcp of "vpn"/)]);
});

test('names the paths that the login and the allowed networks also guard', async () => {
  await using api = await startApi();
  const { admin } = await stage(api);
  const rules = { 'basic-auth:ada': 'a', 'path:/shop': 'shop' };
  expect((await set(admin, 'blog', rules)).body).toMatchObject({
    notes: [expect.stringContaining('path:/shop asks for the login')],
  });
  expect((await set(admin, 'blog', { exempt: '/shop', allow: 'home' })).body).toMatchObject({
    notes: [expect.stringContaining('path:/shop answers only the allowed networks')],
  });
});
