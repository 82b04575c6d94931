import { expect, test } from 'vitest';
import { mustFindApp } from '../../src/api/app.ts';
import { neighboursOf } from '../../src/ledger/groups/networks-of.ts';
import { as, tokenFor } from './callers.ts';
import { startApi, type Answer, type Harness } from './harness.ts';

type Call = ReturnType<typeof as>;

const BOB = 'bob@example.com';

function users(api: Harness): { readonly ada: Call; readonly bob: Call } {
  return {
    ada: as(api, tokenFor(api, 'ada@example.com', { role: 'admin' })),
    bob: as(api, tokenFor(api, BOB, { role: 'member' })),
  };
}

async function join(call: Call, name: string, fields: object = { networks: ['proxy'] }): Promise<Answer> {
  await call('POST', '/apps', { name });
  return await call('PUT', `/kith/apps/${name}/service-names`, { group: name, ...fields });
}

function neighbours(api: Harness, app: string): readonly string[] {
  const view = api.localPeer.view();
  return neighboursOf(view, mustFindApp(view, app)).map(({ name }) => name);
}

test("a member's network is separate from the admins' network of that name, whether it is older or newer", async () => {
  await using api = await startApi();
  const { ada, bob } = users(api);
  await join(bob, 'early');
  await join(ada, 'caddy');
  await join(bob, 'late');
  await join(as(api, tokenFor(api, 'cleo@example.com', { role: 'admin' })), 'vault');
  expect([neighbours(api, 'caddy'), neighbours(api, 'late')]).toEqual([['vault'], ['early']]);
});

test("an admin adds a member's app, and the member can then leave but cannot add names", async () => {
  await using api = await startApi();
  const { ada, bob } = users(api);
  await join(ada, 'caddy');
  await join(bob, 'wiki', {});
  await join(ada, 'wiki');
  await join(bob, 'wiki');
  expect(neighbours(api, 'caddy')).toEqual(['wiki']);
  const services = [{ type: 'web', names: ['vault'] }];
  expect(await join(bob, 'wiki', { services })).toMatchObject({ status: 403 });
  expect(await join(bob, 'wiki', { services, networks: [] })).toMatchObject({ status: 200 });
  expect(neighbours(api, 'caddy')).toEqual([]);
});

test("an app leaves a collaborator's network when the collaborator is removed", async () => {
  await using api = await startApi();
  const { ada, bob } = users(api);
  await join(ada, 'shop', {});
  await ada('POST', '/apps/shop/collaborators', { user: BOB });
  await join(bob, 'shop');
  await join(bob, 'tool');
  expect(neighbours(api, 'tool')).toEqual(['shop']);
  await ada('DELETE', `/apps/shop/collaborators/${BOB}`);
  expect([neighbours(api, 'tool'), neighbours(api, 'shop')]).toEqual([[], []]);
});

test('a request that names neither setting keeps both', async () => {
  await using api = await startApi();
  const { ada } = users(api);
  await join(ada, 'shop', { open: true, networks: ['proxy'] });
  expect((await join(ada, 'shop', {})).body).toMatchObject({ open: true, networks: [{ name: 'proxy' }] });
});
