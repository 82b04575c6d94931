import { expect, test } from 'vitest';
import { as, tokenFor } from './callers.ts';
import { startApi, type Answer, type Harness } from './harness.ts';

const BY = { user: 'ann@example.com', request: null };
const BOB = 'bob@example.com';

type Stage = {
  readonly bob: ReturnType<typeof as>;
  /** The status of adding each domain to Bob's app. */
  readonly add: (...hostnames: string[]) => Promise<readonly number[]>;
};

/** Bob is a member and owns "shop". The admin owns "blog". */
async function stage(api: Harness): Promise<Stage> {
  const bob = as(api, tokenFor(api, BOB, { role: 'member' }));
  await api.call('POST', '/apps', { name: 'blog' });
  await bob('POST', '/apps', { name: 'shop' });
  const add: Stage['add'] = async (...hostnames) => {
    const statuses = [];
    for (const hostname of hostnames)
      statuses.push((await bob('POST', '/apps/shop/domains', { hostname })).status);
    return statuses;
  };
  return { bob, add };
}

function enable(api: Harness, domain: string): Promise<Answer> {
  return api.call('PUT', '/kith/https', { domain });
}

function setHook({ localPeer }: Harness, zone: string): void {
  localPeer.write({ type: 'acme.dns', hook: { zones: [zone], url: null, waitSeconds: 0 } }, BY);
}

async function problems(api: Harness): Promise<string> {
  return JSON.stringify((await api.call('GET', '/kith/doctor')).body);
}

test("a member gets free names under the cluster domain, but not the dashboard's, a wildcard or another app's", async () => {
  await using api = await startApi();
  const { add } = await stage(api);
  await enable(api, 'home.example.com');
  const reserved = [
    'KITH.home',
    'a.kith.home',
    '*.kith.home',
    '*.home',
    'home',
    '*',
    'blog.home',
    'api.blog.home',
  ];
  expect(await add(...reserved.map((name) => `${name}.example.com`))).toEqual(reserved.map(() => 403));
  const open = ['store.home', 'api.shop.home', '*.shop.home', 'www'];
  expect(await add(...open.map((name) => `${name}.example.com`))).toEqual(open.map(() => 201));
  expect((await api.call('POST', '/apps/shop/domains', { hostname: '*.home.example.com' })).status).toBe(201);
  expect(await problems(api)).not.toContain('reserved');
});

test.each([
  ['the cluster domain', null],
  ["a host's --domain", 'home.lan'],
])("an app's name cannot take a reserved name or another app's domain under %s", async (_, hostDomain) => {
  await using api = await startApi({ hostDomain });
  const { bob, add } = await stage(api);
  if (hostDomain === null) await enable(api, 'home.lan');
  await api.call('POST', '/apps/blog/domains', { hostname: 'vault.home.lan' });
  for (const name of ['kith', 'vault']) {
    expect((await bob('POST', '/apps', { name })).status).toBe(403);
    expect((await bob('PATCH', '/apps/shop', { name })).status).toBe(403);
    const setup = { app: { name }, source_blob: { url: 'https://example.com/app.tgz' } };
    expect((await bob('POST', '/app-setups', setup)).status).toBe(403);
  }
  expect(await add('kith.home.lan', 'store.home.lan')).toEqual([403, 201]);
  expect((await bob('POST', '/apps/shop/domains', { hostname: '*.home.lan' })).body).toMatchObject({
    hint: 'Ask an admin to add the domain',
  });
  expect((await bob('PATCH', '/apps/shop', { name: 'store' })).status).toBe(200);
  expect((await api.call('POST', '/apps', { name: 'kith' })).status).toBe(201);
});

test("the DNS hook's zones need a delegation, which ends with its user", async () => {
  await using api = await startApi();
  const { bob, add } = await stage(api);
  setHook(api, 'example.com');
  await enable(api, 'home.example.com');
  expect(await add('mail.example.com', 'store.home.example.com', 'api.shop.home.example.com')).toEqual([
    403, 403, 201,
  ]);
  expect((await api.call('POST', '/kith/zones', { name: 'a.example.com', user: 'eve' })).status).toBe(422);
  await api.call('POST', '/kith/zones', { name: 'Team.example.com', user: 'Bob@example.com' });
  await api.call('POST', '/kith/zones', { name: 'pay.team.example.com' });
  expect(await add('team.example.com', 'a.b.team.example.com', '*.b.team.example.com')).toEqual([
    201, 201, 201,
  ]);
  expect(await add('steam.example.com', 'pay.team.example.com', '*.team.example.com')).toEqual([
    403, 403, 403,
  ]);
  expect((await bob('GET', '/kith/zones')).body).toContainEqual({
    name: 'team.example.com',
    source: 'admin',
    users: [BOB],
    enforced: true,
  });
  await api.call('DELETE', `/kith/zones/team.example.com/users/${BOB}`);
  expect(await add('c.team.example.com')).toEqual([403]);
  expect((await api.call('DELETE', '/kith/zones/example.com')).status).toBe(404);
  await api.call('POST', '/kith/zones', { name: 'team.example.com', user: BOB });
  await api.call('DELETE', '/kith/zones/pay.team.example.com');
  api.localPeer.write({ type: 'user.set', user: BOB, role: null }, BY);
  expect(api.localPeer.view().zones).toEqual(new Map([['team.example.com', []]]));
});

test('names that a member took in advance stop https:enable and the DNS hook, even after a transfer to an admin', async () => {
  await using api = await startApi();
  const { bob, add } = await stage(api);
  expect(await add('kith.home.lan', 'mail.example.com')).toEqual([201, 201]);
  await bob('POST', '/account/app-transfers', { app: 'shop', recipient: BY.user });
  expect(await enable(api, 'home.lan')).toMatchObject({
    status: 409,
    body: { message: expect.stringContaining('"kith.home.lan"') },
  });
  expect(() => setHook(api, 'example.com')).toThrow('mail.example.com');
  await api.call('DELETE', '/apps/shop/domains/kith.home.lan');
  await api.call('POST', '/kith/zones', { name: 'mail.example.com', user: BOB });
  expect((await enable(api, 'home.lan')).status).toBe(200);
  setHook(api, 'example.com');
});

test('a rule can be turned on but not off, and a setting both', async () => {
  await using api = await startApi();
  const set = async (body: object) => (await api.call('PATCH', '/kith/cluster', body)).status;
  expect(await set({ safeguards: { other: true } })).toBe(422);
  expect(await set({ safeguards: { 'reserve-names': false, 'patch-stacks': false } })).toBe(422);
  expect(await set({ safeguards: { 'reserve-names': true, 'local-names': false } })).toBe(200);
  expect(await set({ settings: { 'private-names': false } })).toBe(200);
  const settings = { 'private-names': false, 'local-names': false, 'patch-stacks': true };
  expect((await api.call('GET', '/kith/cluster')).body).toMatchObject({
    settings,
    safeguards: { ...settings, 'reserve-names': true },
  });
});
