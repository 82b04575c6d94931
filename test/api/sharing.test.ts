import { expect, test } from 'vitest';
import type { FirstLinkResource } from '../../src/api/people/sharing.ts';
import { as, letIn, tokenFor } from './callers.ts';
import { at, startApi, type Harness } from './harness.ts';

const BOB = 'bob@example.com';
const DEFERRED = { defer_role: true };

async function withApps(): Promise<Harness> {
  const api = await startApi();
  for (const name of ['shop', 'diary']) letIn(api, await api.deployedApp(name), 'eve@example.com', ['view']);
  await api.call('POST', '/apps/shop/collaborators', { user: BOB });
  return api;
}

const ask = (api: Harness, body: object, user = BOB) =>
  api.call('POST', `/kith/apps/shop/collaborators/${user}/link`, body);
const share = async (api: Harness, body: object = {}, user = BOB): Promise<FirstLinkResource> =>
  (await ask(api, body, user)).body as FirstLinkResource;
const roleOfBob = (api: Harness) => api.localPeer.view().users.get(BOB)?.role;
const members = (api: Harness): string => `/teams/${api.localPeer.view().clusterName}/members`;

function accept(api: Harness, { link }: FirstLinkResource) {
  const secret = /([\w-]+)\?app=shop$/.exec(link?.path ?? '')?.[1];
  const body = { user: BOB, secret, password: 'four quiet hosts' };
  return api.call('POST', '/kith/sessions/invitation', body, { authorization: '' });
}

test('a new user becomes a collaborator, and later tokens keep that role', async () => {
  await using api = await withApps();
  const made = await share(api);
  expect(at((await api.call('POST', '/kith/tokens', { user: BOB })).body, 'role')).toBe('collaborator');
  const bob = as(api, at((await accept(api, made)).body, 'token'));
  expect((await bob('GET', '/apps')).body).toMatchObject([{ name: 'shop' }]);
});

test('a deferred role is listed at once, and recorded when the link is used', async () => {
  await using api = await withApps();
  const made = await share(api, DEFERRED);
  expect(roleOfBob(api)).toBeUndefined();
  expect((await api.call('GET', members(api))).body).toContainEqual(
    expect.objectContaining({ email: BOB, role: 'collaborator', invited: true }),
  );
  expect((await accept(api, made)).status).toBe(201);
  expect(roleOfBob(api)).toBe('collaborator');
  expect(await share(api, { renew: true })).toMatchObject({ link: null, has_earlier_link: false });
});

test.each([
  ['a token', 'member', (api: Harness) => api.call('POST', '/kith/tokens', { user: BOB, role: 'member' })],
  ['a role', 'admin', (api: Harness) => api.call('PUT', members(api), { email: BOB, role: 'admin' })],
])('%s gives an invited user the role %s as it gives anybody, and ends the link', async (_, role, give) => {
  await using api = await withApps();
  const made = await share(api, DEFERRED);
  expect((await give(api)).body).toMatchObject({ role, warning: expect.stringContaining('has ended') });
  expect((await accept(api, made)).status).toBe(403);
});

test('a token gives an invited user no more than they have, and keeps the link', async () => {
  await using api = await withApps();
  const made = await share(api, DEFERRED);
  const bob = as(api, at((await api.call('POST', '/kith/tokens', { user: BOB })).body, 'token'));
  expect((await bob('GET', '/apps')).body).toMatchObject([{ name: 'shop' }]);
  expect((await accept(api, made)).status).toBe(201);
});

test('adding a user again says that their role has changed', async () => {
  await using api = await withApps();
  const add = async (role: string) => (await api.call('PUT', members(api), { email: BOB, role })).body;
  for (const answer of [await add('admin'), await add('admin')]) expect(answer).not.toHaveProperty('warning');
  expect(at(await add('viewer'), 'warning')).toContain('from admin to viewer');
  const token = await api.call('POST', '/kith/tokens', { user: BOB, role: 'member' });
  expect(at(token.body, 'warning')).toContain('from viewer to member');
});

test('a link with a role adds a new user, and changes no other', async () => {
  await using api = await withApps();
  const add = async (user: string, role: string) =>
    (await api.call('POST', '/kith/invitations', { user, role })).status;
  expect([await add(BOB, 'viewer'), await add(BOB, 'admin'), await add('kith', 'admin')]).toEqual([
    201, 422, 422,
  ]);
  expect(roleOfBob(api)).toBe('viewer');
  expect(api.localPeer.view().credentials).toMatchObject([{ user: BOB }]);
  expect(api.localPeer.view().users.has('kith')).toBe(false);
});

test('removing an invited user ends the link, also if they were removed before', async () => {
  await using api = await withApps();
  for (let round = 0; round < 2; round += 1) {
    await api.call('POST', '/apps/shop/collaborators', { user: BOB });
    const made = await share(api, DEFERRED);
    expect((await api.call('DELETE', `${members(api)}/${BOB}`)).status).toBe(200);
    expect((await accept(api, made)).status).toBe(403);
  }
});

test.each([{}, DEFERRED])('an unused link ends with the last app of its user: %j', async (body) => {
  await using api = await withApps();
  await api.call('POST', '/apps/diary/collaborators', { user: BOB });
  const made = await share(api, body);
  await api.call('DELETE', `/apps/diary/collaborators/${BOB}`);
  expect(await share(api, body)).toMatchObject({ has_earlier_link: true });
  expect((await api.call('DELETE', `/apps/shop/collaborators/${BOB}`)).status).toBe(200);
  expect((await accept(api, made)).status).toBe(403);
  await api.call('POST', '/apps/shop/collaborators', { user: BOB });
  expect((await accept(api, await share(api, body))).status).toBe(201);
});

test('an unused link stays until it is renewed', async () => {
  await using api = await withApps();
  const first = await share(api);
  expect(await share(api)).toMatchObject({ link: null, has_earlier_link: true });
  const second = await share(api, { renew: true });
  expect([(await accept(api, first)).status, (await accept(api, second)).status]).toEqual([403, 201]);
});

test.each(['admin', 'member', 'viewer', 'collaborator'] as const)(
  'an existing %s gets no link',
  async (role) => {
    await using api = await withApps();
    await api.call('PUT', members(api), { email: BOB, role });
    expect((await share(api, { renew: true })).link).toBeNull();
    expect(roleOfBob(api)).toBe(role);
  },
);

test('a user with a token but no role gets no link', async () => {
  await using api = await withApps();
  tokenFor(api, BOB);
  expect((await share(api)).link).toBeNull();
});

test('names the other apps to which somebody has added the new user', async () => {
  await using api = await withApps();
  expect((await share(api, {}, 'eve@example.com')).other_apps).toEqual(['diary']);
});

test.each(['local@attic', 'office:ada', 'kith'])('makes no link for the reserved name %s', async (user) => {
  await using api = await withApps();
  expect((await api.call('POST', '/apps/shop/collaborators', { user, kith_link: true })).status).toBe(422);
  expect((await api.call('POST', '/apps/shop/collaborators', { user })).status).toBe(201);
  expect((await ask(api, {}, user)).status).toBe(422);
  expect(api.localPeer.view().credentials).toEqual([]);
});
