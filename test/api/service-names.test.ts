import { expect, test } from 'vitest';
import { mustJoinableGroup } from '../../src/api/routing/service-names.ts';
import type { Command } from '../../src/ledger/command.ts';
import type { AppId } from '../../src/ids.ts';
import { addonId, createAddon, settleAddon } from '../ledger/addon-builders.ts';
import { bareApp } from '../helpers/bare-app.ts';
import { as, tokenFor } from './callers.ts';
import { at, startApi, type Answer, type Harness } from './harness.ts';

type Call = ReturnType<typeof as>;

const DB = { type: 'worker', names: ['db'], ports: [5432] };

async function join(api: Harness, name: string, group: string, ...services: object[]): Promise<Answer> {
  await api.call('POST', '/apps', { name });
  return await api.call('PUT', `/kith/apps/${name}/service-names`, { group, services });
}

test('a name is unique in its group until its app leaves or is destroyed', async () => {
  await using api = await startApi();
  const body = { group: 'shop', services: [{ ...DB, open_ports: [5432] }] };
  expect(await join(api, 'one', 'shop', DB)).toMatchObject({ status: 200, body });
  const { known } = api.localPeer.view();
  await join(api, 'one', 'shop', DB);
  expect(api.localPeer.view().known).toBe(known);
  expect(await join(api, 'two', 'shop', { ...DB, names: ['DB'] })).toMatchObject({ status: 409 });
  expect(await join(api, 'two', 'blog', DB)).toMatchObject({ status: 200 });
  await api.call('DELETE', '/kith/apps/one/service-names');
  expect(await join(api, 'two', 'shop', DB)).toMatchObject({ status: 200 });
  await api.call('DELETE', '/apps/two');
  await join(api, 'one', 'shop', DB);
  expect(await api.call('GET', '/kith/service-names')).toMatchObject({ body: [body] });
});

test('rejects invalid names, ports and process types', async () => {
  await using api = await startApi();
  const names = ['a b', 'a\nb', 'localhost', '10.0.0.1', ''].map((name) => ({ names: [name] }));
  for (const change of [...names, { ports: [0] }, { type: 'release' }])
    expect(await join(api, 'one', 'shop', { ...DB, ...change })).toMatchObject({ status: 422 });
  expect(await join(api, 'one', 'shop', DB, { ...DB, names: ['other'] })).toMatchObject({ status: 422 });
});

test("rejects a user who may not operate the group's apps", async () => {
  await using api = await startApi();
  await join(api, 'one', 'shop', DB);
  const bob = { user: 'bob@example.com', role: 'member', scopes: ['global'], token: null } as const;
  const own = bareApp({ owner: bob.user });
  expect(() => mustJoinableGroup(api.localPeer.view(), bob, own, 'shop')).toThrow('operate every app');
  expect(() => mustJoinableGroup(api.localPeer.view(), bob, own, 'blog')).not.toThrow();
});

test('a running app cannot join without Docker', async () => {
  await using api = await startApi();
  await api.deployedApp();
  expect(JSON.stringify(await join(api, 'blog', 'shop'))).toContain('no host runs dynos with Docker');
  api.localPeer.announce({ runtime: 'docker' });
  expect(await join(api, 'blog', 'shop')).toMatchObject({ status: 200 });
});

test("an owner can change her group and evict a former admin's app, even if she may not view it", async () => {
  await using api = await startApi();
  const [ada, bob] = ['ada', 'bob'].map((name) => as(api, tokenFor(api, name, { role: 'member' }))) as [
    Call,
    Call,
  ];
  const two = at((await bob('POST', '/apps', { name: 'two' })).body, 'id');
  const one = at((await ada('POST', '/apps', { name: 'one' })).body, 'id') as AppId;
  const pipeline = at((await ada('POST', '/pipelines', { name: 'site' })).body, 'id');
  for (const command of [createAddon(), settleAddon(1, 'provisioned', {})])
    api.localPeer.write({ ...command, app: one } as Command, { user: 'ada', request: null });
  await ada('PUT', '/kith/apps/one/service-names', { group: 'shop', services: [DB] });
  await ada('POST', '/pipeline-couplings', { app: one, pipeline, stage: 'production' });
  tokenFor(api, 'bob', { role: 'admin' });
  await bob('PUT', '/kith/apps/two/service-names', { group: 'shop' });
  const coupling = at(
    (await bob('POST', '/pipeline-couplings', { app: two, pipeline, stage: 'staging' })).body,
    'id',
  );
  const attachment = at(
    (await bob('POST', '/addon-attachments', { app: two, addon: addonId(1) })).body,
    'id',
  );
  // A change of role ends no links.
  tokenFor(api, 'bob', { role: 'member' });
  tokenFor(api, 'ada', { role: 'collaborator' });

  const names = { group: 'shop', services: [{ ...DB, names: ['cache'] }] };
  expect((await bob('PUT', '/kith/apps/two/service-names', names)).status).toBe(403);
  expect((await bob('DELETE', '/kith/apps/one/service-names')).status).toBe(403);
  expect((await ada('PUT', '/kith/apps/one/service-names', names)).status).toBe(200);
  for (const path of ['/kith/service-names', '/pipeline-couplings', '/addon-attachments'])
    expect(JSON.stringify((await ada('GET', path)).body)).toContain('"two"');
  for (const path of [
    '/kith/apps/two/service-names',
    `/pipeline-couplings/${coupling}`,
    `/addon-attachments/${attachment}`,
  ])
    expect((await ada('DELETE', path)).status).toBe(200);
  expect(api.localPeer.view().apps.get(two as AppId)).toMatchObject({
    group: null,
    coupling: null,
    attachments: new Map(),
  });
});
