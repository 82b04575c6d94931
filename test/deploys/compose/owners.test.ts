import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { fingerprint } from '../../../src/lib/settings/compose-marker.ts';
import { FORMAT } from '../../../src/ledger/format.ts';
import { as, tokenFor } from '../../api/callers.ts';
import { startApi, type Harness } from '../../api/harness.ts';
import { runKith, type Ran } from '../../cli/run-kith.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { writeFiles } from './folder.ts';

const ROLES = { ann: 'admin', dan: 'admin', bob: 'member', eve: 'member' } as const;
type User = keyof typeof ROLES;

let api: Harness;
let dir: Awaited<ReturnType<typeof tempDir>>;

beforeEach(async () => {
  [api, dir] = await Promise.all([startApi(), tempDir()]);
  api.localPeer.announce({ runtime: 'docker', format: FORMAT });
  writeFiles(join(dir.path, 'shop'), {
    'compose.yaml': 'services: { db: { image: redis, command: serve $PASSWORD }, cache: { image: redis } }',
    '.env': 'PASSWORD=hunter2',
  });
});
afterEach(async () => {
  await api[Symbol.asyncDispose]();
  await dir[Symbol.asyncDispose]();
});

const tokenOf = (user: User): string => tokenFor(api, `${user}@example.com`, { role: ROLES[user] });

function kith(user: User, line: string): Promise<Ran> {
  const env = { KITH_HOST: api.url, KITH_TOKEN: tokenOf(user) };
  return runKith(line.split(' '), { env, cwd: join(dir.path, 'shop') });
}

async function call(user: User, method: string, path: string, body: object): Promise<void> {
  expect(await as(api, tokenOf(user))(method, path, body)).toMatchObject({
    status: expect.toBeOneOf([200, 201]),
  });
}

async function createApp(
  user: User,
  name: string,
  marker: object | null,
  group: string | null = 'shop',
): Promise<void> {
  await call(user, 'POST', '/apps', { name });
  const text = JSON.stringify({ project: 'shop', type: 'worker', ...marker });
  if (marker !== null) await call(user, 'PATCH', `/apps/${name}/config-vars`, { KITH_COMPOSE: text });
  if (group !== null) await call(user, 'PUT', `/kith/apps/${name}/service-names`, { group, services: [] });
}

const invite = (owner: User, user: User, app = 'shop-db'): Promise<void> =>
  call(owner, 'POST', `/apps/${app}/collaborators`, { user: `${user}@example.com` });
const refused = (text: string): object => ({
  status: 1,
  stderr: expect.stringMatching(text.replaceAll(' ', String.raw`[\s›!▸]+`)),
});
const ACCEPTED = { status: 0, stderr: '' };
const BOBS = refused('belongs to bob@example.com');
const UP = 'compose:up --dry-run';

test.each([
  ['a service', 'shop-db', { service: 'db' }, 'shop'],
  ['a renamed service', 'other', { service: 'db' }, 'shop'],
  ['a service outside the group', 'shop-db', { service: 'db' }, null],
  ['a group of the same name', 'other', null, 'shop'],
])("takes a member's project only with --owner, if it has %s", async (_, app, marker, group) => {
  await createApp('bob', app, marker, group);
  const before = api.localPeer.view().apps;
  expect(await kith('ann', 'compose:up')).toMatchObject(BOBS);
  expect(api.localPeer.view().apps).toEqual(before);
  expect(await kith('eve', UP)).toMatchObject(BOBS);
  expect(await kith('ann', `${UP} --owner eve@example.com`)).toMatchObject(BOBS);
  expect(await kith('ann', `${UP} --owner bob@example.com`)).toMatchObject(ACCEPTED);
  expect(await kith('bob', UP)).toMatchObject(ACCEPTED);
});

test("installs and updates no catalogue entry in a member's apps", async () => {
  await createApp('bob', 'shop', { service: 'app', catalogue: { entry: 'memos', url: null, mirror: null } });
  expect(await kith('ann', 'catalogue:install memos --name shop')).toMatchObject(BOBS);
  expect(await kith('ann', 'catalogue:set shop')).toMatchObject(BOBS);
  expect(await kith('ann', 'catalogue:set shop --dry-run --owner bob@example.com')).toMatchObject(ACCEPTED);
});

test("stops a member's project only if it is named", async () => {
  await createApp('bob', 'shop-db', { service: 'db' });
  expect(await kith('ann', 'compose:down --volumes --confirm shop')).toMatchObject(BOBS);
  expect(await kith('ann', 'compose:ps')).toMatchObject(ACCEPTED);
  expect(await kith('ann', 'compose:down -p shop')).toMatchObject({ ...BOBS, status: 0 });
});

test('a collaborator shares a project, and is told at first whose it is', async () => {
  await createApp('bob', 'shop-db', { service: 'db' });
  await invite('bob', 'eve');
  expect(await kith('eve', UP)).toMatchObject({ ...BOBS, status: 0 });
  expect(await kith('eve', 'compose:down')).toMatchObject({ status: 0 });
  await call('eve', 'PATCH', '/apps/shop-db/config-vars', { EDITED: 'yes' });
  expect(await kith('eve', UP)).toMatchObject(ACCEPTED);
});

test("admins share a project, including a service that the project's collaborator added", async () => {
  await createApp('ann', 'shop-db', { service: 'db' });
  await invite('ann', 'bob');
  await createApp('bob', 'shop-cache', { service: 'cache' });
  for (const user of ['ann', 'dan', 'bob'] as const) expect(await kith(user, UP)).toMatchObject(ACCEPTED);
});

test("keeps working after the owner has added another user's app to the group", async () => {
  await createApp('ann', 'shop-db', { service: 'db' });
  await createApp('bob', 'other', null, null);
  await call('ann', 'PUT', '/kith/apps/other/service-names', { group: 'shop', services: [] });
  expect(await kith('ann', UP)).toMatchObject(ACCEPTED);
});

test('an invitation or a transfer counts for an admin only after working on the app', async () => {
  await createApp('bob', 'shop-db', { service: 'db' });
  await invite('bob', 'ann');
  expect(await kith('ann', UP)).toMatchObject(BOBS);
  await call('bob', 'POST', '/account/app-transfers', { app: 'shop-db', recipient: 'ann@example.com' });
  expect(await kith('ann', UP)).toMatchObject(refused('bob@example.com still has access'));
  await call('ann', 'PATCH', '/apps/shop-db/config-vars', { EDITED: 'yes' });
  expect(await kith('ann', UP)).toMatchObject(ACCEPTED);
});

test.each([
  ['compose:up db', `compose-${fingerprint(['shop-db', 'ann@example.com'])}`],
  ['providers:run kith-redis', 'kith-redis'],
])('%s does not adopt an empty app that a member has transferred', async (line, app) => {
  await createApp('bob', app, null, null);
  await call('bob', 'POST', '/account/app-transfers', { app, recipient: 'ann@example.com' });
  expect(await kith('ann', line)).toMatchObject(refused('bob@example.com still has access'));
  expect((await api.call('GET', `/apps/${app}/config-vars`)).body).toEqual({});
});

test('seals the values in a command', async () => {
  expect((await kith('ann', UP)).stdout).toContain('config: set KITH_COMPOSE_ARG_PASSWORD');
});

test("a member's --allow all skips an entry's optional privilege", async () => {
  await createApp('bob', 'shop', {
    service: 'app',
    edition: 2,
    catalogue: { entry: 'uptime-kuma', url: null, mirror: null },
  });
  const update = 'catalogue:set shop --dry-run --allow all';
  expect(await kith('bob', update)).toMatchObject({ status: 0 });
  expect((await kith('ann', `${update} --owner bob@example.com`)).stderr).toContain('NET_RAW');
});

test('names the config vars whose change by hand the file undoes, without their values', async () => {
  writeFiles(join(dir.path, 'shop'), {
    'compose.yaml': 'services: { db: { image: redis, environment: { SET: a, NEWER: b, ADDED: c } } }',
  });
  const config = { SET: fingerprint('a'), NEWER: fingerprint('old') };
  await createApp('ann', 'shop-db', { service: 'db', config });
  await call('ann', 'PATCH', '/apps/shop-db/config-vars', { SET: 'hunter3', NEWER: 'old', OWN: 'x' });
  const { stdout, stderr } = await kith('ann', UP);
  expect(stderr).toContain('would undo your change to SET on shop-db\n');
  expect(stdout + stderr).not.toContain('hunter3');
});
