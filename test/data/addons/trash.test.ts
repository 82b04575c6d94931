// @module-tag postgresql
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import type { AddonId } from '../../../src/ids.ts';
import type { Addon } from '../../../src/ledger/addons/addon-types.ts';
import { findAddonById } from '../../../src/ledger/addons/attachments.ts';
import { at } from '../../api/harness.ts';
import { eventually } from '../../helpers/eventually.ts';
import { startPlatform } from './platform.ts';
import type { Platform } from './platform.ts';
import { PostgresProcess, query } from './postgres-process.ts';

const WAIT = { withinMs: 60_000 };
let server: PostgresProcess;
let platform: Platform;

beforeAll(async () => {
  server = await PostgresProcess.start();
});
afterAll(() => server[Symbol.asyncDispose]());
beforeEach(async () => {
  platform = await startPlatform();
  await platform.call('PATCH', '/kith/providers/kith-postgresql', { settings: { server: server.url } });
  await platform.call('POST', '/apps', { name: 'blog' });
});
afterEach(() => platform[Symbol.asyncDispose]());

/** Creates an add-on whose database contains one row. */
async function create(): Promise<{ readonly id: AddonId; readonly name: string; readonly database: string }> {
  const answer = await platform.call('POST', '/apps/blog/addons', { plan: 'kith-postgresql' });
  expect(answer).toMatchObject({ status: 201 });
  const url = await databaseUrl('blog');
  await query(url, `CREATE TABLE cats AS SELECT 'Tom' AS name`);
  const id = at(answer.body, 'id') as AddonId;
  return { id, name: at(answer.body, 'name'), database: new URL(url).pathname.slice(1) };
}

async function databaseUrl(app: string): Promise<string> {
  return at((await platform.call('GET', `/apps/${app}/config-vars`)).body, 'DATABASE_URL');
}

function addon(id: AddonId): Addon {
  const found = findAddonById(platform.localPeer.view(), id);
  if (found === null) throw new Error('No add-on');
  return found;
}

async function isThere(database: string): Promise<boolean> {
  return (await query(server.url, 'SELECT 1 FROM pg_database WHERE datname = $1', [database])).length > 0;
}

async function expectRestored(name: string, app: string, body: object = {}): Promise<void> {
  const path = `/kith/addon-trash/${name}/actions/restore`;
  const answer = await platform.call('POST', path, body);
  expect(answer).toMatchObject({ status: 201, body: { name, app: { name: app }, state: 'provisioned' } });
  expect(await query(await databaseUrl(app), 'SELECT name FROM cats')).toEqual([{ name: 'Tom' }]);
}

test('lists a destroyed add-on in the trash and restores it with its data', async () => {
  const { id, name, database } = await create();
  expect(await platform.call('DELETE', `/apps/blog/addons/${id}`)).toMatchObject({ status: 200 });
  await eventually(() => addon(id).state === 'deprovisioned', WAIT);
  expect(await isThere(database)).toBe(false);
  const { body } = await platform.call('GET', '/kith/addon-trash');
  expect(body).toMatchObject([{ id, name, app: { name: 'blog', destroyed: false }, fault: null }]);
  expect(Number(at(body, 0, 'bytes'))).toBeGreaterThan(0);
  await expectRestored(name, 'blog');
});

test("restores a destroyed app's add-on to another app", async () => {
  const { id, name } = await create();
  await platform.call('DELETE', '/apps/blog');
  await eventually(() => addon(id).state === 'deprovisioned', WAIT);
  expect(await platform.call('POST', `/kith/addon-trash/${name}/actions/restore`, {})).toMatchObject({
    status: 422,
    body: { message: 'The app "blog", which owned this add-on, was also destroyed' },
  });
  await platform.call('POST', '/apps', { name: 'shop' });
  await expectRestored(name, 'shop', { app: 'shop' });
});

test('does not drop a database until its dump is stored', async () => {
  const { id, name, database } = await create();
  await query(server.url, `ALTER DATABASE ${database} ALLOW_CONNECTIONS false`);
  await platform.call('DELETE', `/apps/blog/addons/${id}`);
  await eventually(() => addon(id).dump?.fault != null, WAIT);
  const { body } = await platform.call('GET', '/kith/addon-trash');
  expect(body).toMatchObject([{ name, bytes: null }]);
  expect(at(body, 0, 'fault')).toContain('not currently accepting connections');
  expect(await isThere(database)).toBe(true);
  await query(server.url, `ALTER DATABASE ${database} ALLOW_CONNECTIONS true`);
  await eventually(() => addon(id).state === 'deprovisioned', WAIT);
  await expectRestored(name, 'blog');
});

test('drops a database without a dump if the user discards its data', async () => {
  const { id, name, database } = await create();
  expect(await platform.call('DELETE', `/kith/addon-trash/${name}`)).toMatchObject({ status: 404 });
  await query(server.url, `ALTER DATABASE ${database} ALLOW_CONNECTIONS false`);
  await platform.call('DELETE', `/apps/blog/addons/${id}`);
  await eventually(() => addon(id).dump?.fault != null, WAIT);
  expect(await platform.call('DELETE', `/kith/addon-trash/${name}`)).toMatchObject({ status: 200 });
  await eventually(() => addon(id).state === 'deprovisioned', WAIT);
  expect(await isThere(database)).toBe(false);
  expect(await platform.call('GET', '/kith/addon-trash')).toMatchObject({ body: [] });
});

test('loses no data and still drops the database if a peer dies at any step', async () => {
  const { id, name } = await create();
  platform.stopWorking();
  const destroyed = platform.call('DELETE', `/apps/blog/addons/${id}`);
  for (const step of [() => addon(id).state === 'deprovisioning', () => addon(id).dump !== null]) {
    platform.startWorking();
    await eventually(step, { ...WAIT, everyMs: 1 });
    platform.stopWorking();
  }
  platform.startWorking();
  await destroyed;
  await eventually(() => addon(id).state === 'deprovisioned', WAIT);
  await expectRestored(name, 'blog');
});
