import type { ServerResponse } from 'node:http';
import { expect, test } from 'vitest';
import { formatPrice, parseOptions } from '../../cli/lib/data/addons.ts';
import { runKith } from './run-kith.ts';
import { StubApi, type Recorded } from './stub-api.ts';

const PRICE = { cents: 500, unit: 'month', contract: false, metered: false };
const ADDON = {
  id: '074794eb-fe8e-8e5f-8ee2-83857d988393',
  name: 'acme-redis-flat-12345',
  app: { id: '174794eb-fe8e-8e5f-8ee2-83857d988393', name: 'blog' },
  plan: { name: 'acme-redis:big', price: PRICE },
  state: 'provisioned',
  config_vars: ['REDIS_URL'],
  provision_message: 'Here it is.',
  web_url: null,
  created_at: '2026-01-02T03:04:05Z',
};

test('parses provider options after --', () => {
  expect(parseOptions(['--fork', 'blog', '--fast', '--size=2 GB', '--last'])).toEqual({
    fork: 'blog',
    fast: 'true',
    size: '2 GB',
    last: 'true',
  });
  expect(() => parseOptions(['fork'])).toThrow('Invalid provider option "fork"');
});

test('formats prices per month', () => {
  expect([0, 500, 1250].map(formatPrice)).toEqual(['free', '$5/month', '$12.50/month']);
});

test('addons:create reports the new add-on', async () => {
  await using api = await StubApi.start();
  api.on('POST /apps/blog/addons', ADDON);
  const ran = await runKith(
    ['addons:create', 'acme-redis:big', '-a', 'blog', '--as', 'CACHE', '--', '--fork', 'x'],
    { env: { KITH_HOST: api.host, KITH_TOKEN: 'secret' } },
  );
  expect(ran.status).toBe(0);
  expect(ran.stdout).toContain('Here it is.\nCreated acme-redis-flat-12345 as REDIS_URL');
  expect(api.requests.findLast(({ method }) => method === 'POST')?.body).toEqual({
    plan: { name: 'acme-redis:big' },
    attachment: { name: 'CACHE' },
    config: { fork: 'x' },
  });
  expect(api.misfits).toEqual([]);
});

test("addons:destroy requires the owning app's name as confirmation", async () => {
  await using api = await StubApi.start();
  api
    .on('POST /actions/addons/resolve', [ADDON])
    .on(`DELETE /apps/${ADDON.app.id}/addons/${ADDON.id}`, { ...ADDON, state: 'deprovisioned' })
    .on('GET /kith/addon-trash', []);
  const refused = await runKith(['addons:destroy', 'REDIS', '-a', 'blog'], {
    env: { KITH_HOST: api.host, KITH_TOKEN: 'secret' },
  });
  expect(refused.status).not.toBe(0);
  expect(refused.stderr).toContain('--confirm blog');
  const ran = await runKith(['addons:destroy', 'REDIS', '-a', 'blog', '--confirm', 'blog', '--force'], {
    env: { KITH_HOST: api.host, KITH_TOKEN: 'secret' },
  });
  const asked = api.requests.find(({ method }) => method === 'DELETE');
  expect([ran.status, asked?.body]).toEqual([0, { force: true }]);
});

test('providers:add reports an unreadable manifest', async () => {
  await using api = await StubApi.start();
  const ran = await runKith(['providers:add', '/nowhere.json'], {
    env: { KITH_HOST: api.host, KITH_TOKEN: 'secret' },
  });
  expect(ran.status).not.toBe(0);
  expect(ran.stderr).toContain('Cannot register "/nowhere.json": there is no such file or folder');
});

const TRASHED = {
  id: ADDON.id,
  name: ADDON.name,
  addon_service: { name: 'kith-postgresql' },
  plan: 'mini',
  app: { ...ADDON.app, destroyed: false },
  bytes: 2_000_000,
  fault: null,
  stored_at: '2026-01-02T03:04:05Z',
  kept_until: '2026-01-09T03:04:05Z',
};

test('addons:destroy reports whether data is kept', async () => {
  await using api = await StubApi.start();
  const env = { KITH_HOST: api.host, KITH_TOKEN: 'secret' };
  api
    .on('POST /actions/addons/resolve', [ADDON])
    .on(`DELETE /apps/${ADDON.app.id}/addons/${ADDON.id}`, { ...ADDON, state: 'deprovisioned' })
    .on('GET /kith/addon-trash', [TRASHED]);
  const destroy = ['addons:destroy', 'REDIS', '-a', 'blog', '--confirm', 'blog'];
  expect((await runKith(destroy, { env })).stdout).toContain(`kith backups:restore ${ADDON.name}`);
  api.on('GET /kith/addon-trash', [{ ...TRASHED, bytes: null, kept_until: null, fault: 'no pg_dump' }]);
  expect((await runKith(destroy, { env })).stderr).toContain('Its database still exists');
});

test('addons:destroy --wait ends when the add-on is gone, and fails if its data cannot be kept', async () => {
  await using api = await StubApi.start();
  const env = { KITH_HOST: api.host, KITH_TOKEN: 'secret' };
  const [path, going] = [`/apps/${ADDON.app.id}/addons/${ADDON.id}`, { ...ADDON, state: 'deprovisioning' }];
  api
    .on('POST /actions/addons/resolve', [ADDON])
    .on(`DELETE ${path}`, going)
    .on(`GET ${path}`, going)
    .on('GET /kith/addon-trash', [{ ...TRASHED, bytes: null, kept_until: null, fault: 'no pg_dump' }]);
  const destroy = ['addons:destroy', 'REDIS', '-a', 'blog', '--confirm', 'blog', '--wait', '--json'];
  const stuck = await runKith(destroy, { env });
  expect(stuck.status).toBe(1);
  expect(stuck.stderr).toContain('no pg_dump');
  api.on('GET /kith/addon-trash', (_request: unknown, response: ServerResponse) => {
    api.refuse(`GET ${path}`, 404, { id: 'not_found', message: 'No such add-on' });
    response.writeHead(200, { 'content-type': 'application/json' }).end('[]');
  });
  expect(JSON.parse((await runKith(destroy, { env })).stdout)).toMatchObject({ state: 'deprovisioned' });
});

test('backups:restore restores a destroyed add-on to the specified app', async () => {
  await using api = await StubApi.start();
  const copy = { id: 'abcd1234', kind: 'trash', type: 'database' };
  api.on('GET /kith/backups', []).on('GET /kith/copies', [copy]);
  api.on(`POST /kith/addon-trash/${copy.id}/actions/restore`, ADDON);
  const ran = await runKith(['backups:restore', copy.id, '-a', 'shop', '--as', 'CACHE'], {
    env: { KITH_HOST: api.host, KITH_TOKEN: 'secret' },
  });
  expect(ran.stdout).toContain(`Restored ${ADDON.name} on ⬢ blog as REDIS_URL`);
  expect(api.requests.at(-1)?.body).toEqual({ app: 'shop', attachment: { name: 'CACHE' } });
});

test('an add-on is looked for in the implied app, unless its name is complete', async () => {
  await using api = await StubApi.start();
  api.on(`GET /addons/${ADDON.id}/addon-attachments`, []);
  api.on('POST /actions/addons/resolve', ({ body }: Recorded, response: ServerResponse) => {
    const { addon, app } = body as { addon: string; app: string | null };
    const isFound = app === (addon === 'REDIS' ? 'blog' : null);
    response.writeHead(isFound ? 200 : 404, { 'content-type': 'application/json' });
    response.end(JSON.stringify(isFound ? [ADDON] : { id: 'not_found', message: 'No such add-on' }));
  });
  const env = { KITH_HOST: api.host, KITH_TOKEN: 'secret', KITH_APP: 'blog' };
  for (const name of ['REDIS', 'shop::REDIS'])
    expect((await runKith(['addons:info', name, '--json'], { env })).stdout).toContain(ADDON.name);
});
