import { expect, test } from 'vitest';
import type { ApiClient } from '../../../src/api/client.ts';
import { kithFields } from '../../../src/deploys/setups/kith-fields.ts';
import { partsOf } from '../../../src/deploys/setups/parts.ts';
import { planBasics } from '../../../src/deploys/setups/plan-basics.ts';
import { compareParts } from '../../../src/deploys/setups/plan-setup.ts';
import type { Target } from '../../../src/deploys/setups/setup-types.ts';
import { startApi, type Harness } from '../../api/harness.ts';

function clientOf(harness: Harness): ApiClient {
  const call = (method: string) => async (path: string, sent?: unknown) => {
    const { status, body } = await harness.call(method, path, sent);
    if (status >= 400) throw Object.assign(new Error(JSON.stringify(body)), { status });
    return body;
  };
  return { get: call('GET'), post: call('POST'), patch: call('PATCH') } as unknown as ApiClient;
}

test('a published port takes the inside port of a file that also limits it', async () => {
  await using harness = await startApi();
  await harness.deployedApp();
  const api = clientOf(harness);
  const path = '/kith/apps/blog/published-ports';
  await api.post(path, { type: 'web', port: 2222, inside: 22, proxy_protocol: true });
  const kith = kithFields.parse({ published_ports: [{ type: 'web', port: 2222, allow: 'home' }] });
  for (const part of partsOf({ kith })) await part.set({ api, app: 'blog' } as Target);
  expect(await api.get(path)).toMatchObject([{ inside: null, proxy_protocol: false, allow: 'home' }]);
});

test('add-ons come before config vars, PostgreSQL first, and a var that was set meanwhile stays', async () => {
  await using harness = await startApi();
  await harness.deployedApp();
  const api = clientOf(harness);
  const addons = ['mysql', 'heroku-postgresql'].map((plan) => ({ plan, as: null, options: {} }));
  const config = { DATABASE_URL: 'postgres://old', MYSQL_URL: 'mysql://old', DB_HOST: 'own', MODE: 'live' };
  const plans = await planBasics(api, { name: 'blog' }, { addons, kith: {} }, { config });
  const changes = plans.flatMap((each) => each.changes ?? []);
  expect(changes.map(({ title }) => title)).toEqual([
    'Create the add-on heroku-postgresql',
    'Create the add-on mysql',
    'Set the config vars DB_HOST, MODE',
  ]);
  await api.patch('/apps/blog/config-vars', { DB_HOST: 'new' });
  await changes.at(-1)?.apply({ api, app: 'blog' } as Target);
  expect(await api.get('/apps/blog/config-vars')).toEqual({ DB_HOST: 'new', MODE: 'live' });
});

test("a new app's plan leaves out the saved vars that its add-on will set", async () => {
  await using harness = await startApi();
  const addons = [{ plan: 'kith-mysql:mini', as: 'DATABASE', options: {} }];
  const config = { DATABASE_URL: 'mysql://old', DB_HOST: 'old', WORDPRESS_DB_USER: 'old', MODE: 'live' };
  const plans = await planBasics(
    clientOf(harness),
    { name: 'shop', isNew: true },
    { addons, kith: {} },
    { config },
  );
  expect(plans.flatMap((each) => each.changes ?? []).at(-1)?.title).toBe('Set the config vars MODE');
});

test('a job changes in one step, so a refused change leaves it as it was', async () => {
  await using harness = await startApi();
  await harness.deployedApp();
  const api = clientOf(harness);
  const path = '/kith/apps/blog/jobs';
  const job = { schedule: '@daily', command: 'rake clean', timeout_seconds: 60 };
  const { id } = await api.post(path, job);
  const change = (options: object): Promise<unknown> | undefined =>
    compareParts(
      partsOf({ kith: { jobs: [{ ...job, ...options }] } }),
      partsOf({ kith: { jobs: [job] } }),
    ).changes[0]?.apply({ api, app: 'blog' } as Target);
  await expect(change({ size: 'huge' })).rejects.toThrow('size');
  expect(await api.get(path)).toMatchObject([{ id, timeout_seconds: 60 }]);
  await change({ timeout_seconds: 90 });
  expect(await api.get(path)).toMatchObject([{ id, timeout_seconds: 90 }]);
  await expect(api.post(path, job)).rejects.toThrow('already runs');
});
