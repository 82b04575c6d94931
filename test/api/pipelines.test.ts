import { expect, test } from 'vitest';
import type { AppId, PromotionId } from '../../src/ids.ts';
import { as, letIn, tokenFor } from './callers.ts';
import { at, startApi } from './harness.ts';
import type { Harness } from './harness.ts';
import { mustFindApp } from '../../src/api/app.ts';
import { bypassProblems } from '../../src/monitoring/problems/checks/ways.ts';
import { withInherited } from '../../src/ledger/pipelines/review-rules.ts';
import { LOCKED_LOGIN } from '../../src/ledger/traffic/locked-login.ts';

/** `shop-staging` has code, `shop` has none; both are in the pipeline `shop`. */
async function pipelined(api: Harness): Promise<string> {
  await api.deployedApp('shop-staging');
  await api.call('POST', '/apps', { name: 'shop' });
  const { body } = await api.call('POST', '/pipelines', {
    name: 'shop',
    owner: { id: 'ann@example.com', type: 'user' },
    generation: { name: 'cedar' },
  });
  const pipeline = at(body, 'id');
  await api.call('POST', '/pipeline-couplings', { app: 'shop-staging', pipeline, stage: 'staging' });
  await api.call('POST', '/pipeline-couplings', { app: 'shop', pipeline, stage: 'production' });
  return pipeline;
}

async function ref(api: Harness, app: string): Promise<{ app: { id: string } }> {
  return { app: { id: at((await api.call('GET', `/apps/${app}`)).body, 'id') } };
}

test("finds a pipeline by id, by name and by the Heroku CLI's query", async () => {
  await using api = await startApi();
  const id = await pipelined(api);
  for (const path of [`/pipelines/${id}`, '/pipelines/shop']) {
    expect((await api.call('GET', path)).body).toMatchObject({
      id,
      name: 'shop',
      owner: { type: 'user', email: 'ann@example.com' },
    });
  }
  expect((await api.call('GET', '/pipelines?eq[name]=shop')).body).toMatchObject([{ id }]);
  expect((await api.call('GET', '/pipelines?eq[name]=other')).body).toEqual([]);
  expect(await api.call('GET', '/pipelines/other')).toMatchObject({
    status: 404,
    body: { id: 'not_found', resource: 'pipeline' },
  });
});

test("lists couplings by stage, moves and removes them, and fetches a pipeline's apps in one request", async () => {
  await using api = await startApi();
  const id = await pipelined(api);
  const { body } = await api.call('GET', `/pipelines/${id}/pipeline-couplings`);
  expect(body).toMatchObject([
    { app: { name: 'shop-staging' }, stage: 'staging', pipeline: { id, name: 'shop' } },
    { app: { name: 'shop' }, stage: 'production' },
  ]);
  const apps = await api.call(
    'POST',
    '/filters/apps',
    { in: { id: [at(body, 0, 'app', 'id'), at(body, 1, 'app', 'id')] } },
    { range: 'id ..; max=1000;' },
  );
  expect(apps.status).toBe(200);
  expect((apps.body as { name: string }[]).map(({ name }) => name).sort()).toEqual(['shop', 'shop-staging']);
  const coupling = at((await api.call('GET', '/apps/shop/pipeline-couplings')).body, 'id');
  const moved = await api.call('PATCH', `/pipeline-couplings/${coupling}`, { stage: 'development' });
  expect(moved.body).toMatchObject({ stage: 'development' });
  expect((await api.call('DELETE', `/pipeline-couplings/${coupling}`)).status).toBe(200);
  expect((await api.call('GET', '/apps/shop/pipeline-couplings')).status).toBe(404);
});

test('an app is in one pipeline at most', async () => {
  await using api = await startApi();
  await pipelined(api);
  await api.call('POST', '/pipelines', { name: 'other' });
  const second = await api.call('POST', '/pipeline-couplings', {
    app: 'shop',
    pipeline: { name: 'other' },
    stage: 'staging',
  });
  expect(second.status).toBe(422);
  expect(at(second.body, 'message')).toContain('it is already in "shop"');
});

test('a promotion is pending until its release exists, then reports the release and its outcome', async () => {
  await using api = await startApi();
  const id = await pipelined(api);
  const [source, target] = [await ref(api, 'shop-staging'), await ref(api, 'shop')];
  const made = await api.call('POST', '/pipeline-promotions', {
    pipeline: { id },
    source,
    targets: [target],
  });
  expect(made).toMatchObject({ status: 201, body: { status: 'pending', pipeline: { id }, source } });
  const path = `/pipeline-promotions/${at(made.body, 'id')}`;
  const targets = await api.call('GET', `${path}/promotion-targets`);
  expect(targets.body).toMatchObject([{ ...target, status: 'pending', release: null, error_message: null }]);
  api.localPeer.write(
    {
      type: 'release.promote',
      app: target.app.id as AppId,
      promotion: at(made.body, 'id') as PromotionId,
    },
    { user: 'kith', request: null },
  );
  const [newest] = (
    await api.call('GET', '/apps/shop/releases', undefined, { range: 'version ..; order=desc,max=1' })
  ).body as { id: string; description: string; user: { email: string } }[];
  expect(newest).toMatchObject({
    description: 'Promote shop-staging v3 0b0e75c1',
    user: { email: 'ann@example.com' },
  });
  expect((await api.call('GET', `${path}/promotion-targets`)).body).toMatchObject([
    { status: 'succeeded', release: { id: newest?.id } },
  ]);
  expect((await api.call('GET', path)).body).toMatchObject({ status: 'completed' });
});

test('a retried request promotes once', async () => {
  await using api = await startApi();
  const id = await pipelined(api);
  const body = {
    pipeline: { id },
    source: await ref(api, 'shop-staging'),
    targets: [await ref(api, 'shop')],
  };
  const headers = { 'request-id': 'request-12345678' };
  const first = await api.call('POST', '/pipeline-promotions', body, headers);
  const second = await api.call('POST', '/pipeline-promotions', body, headers);
  expect(at(second.body, 'id')).toBe(at(first.body, 'id'));
  expect(api.localPeer.view().promotions.size).toBe(1);
});

test('explains why a promotion is rejected', async () => {
  await using api = await startApi();
  const id = await pipelined(api);
  const [staging, shop] = [await ref(api, 'shop-staging'), await ref(api, 'shop')];
  const empty = await api.call('POST', '/pipeline-promotions', {
    pipeline: { id },
    source: shop,
    targets: [staging],
  });
  expect(empty).toMatchObject({
    status: 422,
    body: { message: 'Cannot promote "shop": it has no code yet' },
  });
  const self = await api.call('POST', '/pipeline-promotions', {
    pipeline: { id },
    source: staging,
    targets: [staging],
  });
  expect(self.status).toBe(422);
});

test('transfers a pipeline by user id or e-mail address, and rejects unknown users', async () => {
  await using api = await startApi();
  const id = await pipelined(api);
  const account = at((await api.call('GET', '/account')).body, 'id');
  const transfer = (to: string) =>
    api.call('POST', '/pipeline-transfers', { pipeline: { id }, new_owner: { id: to, type: 'user' } });
  expect(await transfer(account)).toMatchObject({ status: 201, body: { new_owner: { id: account } } });
  expect(await transfer('nobody@example.com')).toMatchObject({ status: 404, body: { resource: 'user' } });
});

test("seals a stage's config vars in the ledger and shows them to the owner", async () => {
  await using api = await startApi();
  const id = await pipelined(api);
  const path = `/pipelines/${id}/stage/review/config-vars`;
  expect((await api.call('PATCH', path, { API: 'sandbox', OLD: 'x' })).body).toEqual({
    API: 'sandbox',
    OLD: 'x',
  });
  expect((await api.call('PATCH', path, { OLD: null })).body).toEqual({ API: 'sandbox' });
  expect((await api.call('GET', `/pipelines/${id}/stage/nowhere/config-vars`)).status).toBe(404);
  const [value] = [...(api.localPeer.view().pipelines.values().next().value?.config.values() ?? [])];
  expect(Buffer.from(value ?? []).toString()).toBe('sealed sandbox');
});

test('view access to a pipeline does not allow adding apps, creating review apps or promoting code', async () => {
  await using api = await startApi();
  const id = await pipelined(api);
  await api.call('POST', `/pipelines/${id}/review-app-config`, {});
  const source = await ref(api, 'shop-staging');
  const eve = as(api, tokenFor(api, 'eve@example.com', { role: 'member' }));
  const own = { app: { id: at((await eve('POST', '/apps', { name: 'eves' })).body, 'id') } };
  const couple = { app: 'eves', pipeline: id, stage: 'production' };
  const review = { branch: 'red', pipeline: id, source_blob: { url: 'http://127.0.0.1:9/', version: null } };
  expect((await eve('GET', `/pipelines/${id}`)).status).toBe(200);
  expect(await eve('POST', '/pipeline-couplings', couple)).toMatchObject({ status: 403 });
  expect(await eve('POST', '/review-apps', review)).toMatchObject({ status: 403 });
  await api.call('POST', '/pipeline-couplings', couple);
  const promotion = { pipeline: { id }, source, targets: [own] };
  expect(await eve('POST', '/pipeline-promotions', promotion)).toMatchObject({ status: 403 });
  letIn(api, source.app.id as AppId, 'eve@example.com', ['deploy']);
  expect(await eve('POST', '/pipeline-promotions', promotion)).toMatchObject({ status: 201 });
  expect(await eve('POST', '/pipeline-couplings', couple)).toMatchObject({ status: 201 });
});

/** `preview` is in the review stage. Staging has a login, and production has lists of networks. */
async function guardedPreview(api: Harness) {
  const pipeline = await pipelined(api);
  await api.call('POST', '/apps', { name: 'preview' });
  await api.call('POST', '/pipeline-couplings', { app: 'preview', pipeline, stage: 'review' });
  const set = (app: string, rules: object) => api.call('PATCH', `/kith/apps/${app}/routing`, { rules });
  await set('shop-staging', { 'basic-auth:ada': 'a', exempt: '/health', timeout: '5m' });
  await set('shop', { 'basic-auth:bob': 'b', allow: 'home', deny: '10.0.0.1' });
  const applied = () => {
    const view = api.localPeer.view();
    return Object.fromEntries(withInherited(view, mustFindApp(view, 'preview')).routing);
  };
  return { set, applied };
}

test("a review app has its pipeline's access rules unless it has its own, and shows no hash", async () => {
  await using api = await startApi();
  const { set, applied } = await guardedPreview(api);
  const hash = expect.stringContaining('$scrypt$');
  expect(applied()).toEqual({ 'basic-auth:ada': hash, exempt: '/health', allow: 'home', deny: '10.0.0.1' });
  const { body } = await api.call('GET', '/kith/apps/preview/routing/hashes');
  expect(body).toMatchObject({ inherited: ['login', 'allow', 'deny'] });
  expect(JSON.stringify(body)).not.toContain('scrypt');
  await set('preview', { 'basic-auth:eve': 'e', allow: '10.0.0.0/8', deny: '10.0.0.2' });
  expect(applied()).toEqual({ 'basic-auth:eve': hash, allow: '10.0.0.0/8', deny: '10.0.0.2,10.0.0.1' });
  expect((await set('preview', { 'basic-auth:eve': null })).body).not.toHaveProperty('warnings');
});

test('the doctor finds a published port that skips the login which a review app has inherited', async () => {
  await using api = await startApi();
  await guardedPreview(api);
  await api.call('POST', '/kith/apps/preview/published-ports', { type: 'web', port: 9100 });
  expect(bypassProblems(api.localPeer.view(), [])).toMatchObject([
    { id: 'way_past_rules', message: expect.stringContaining('"preview"') },
  ]);
});

test.for(['apps', 'pipeline', 'coupling'])('a review app stays closed without its %s', async (what) => {
  await using api = await startApi();
  const { applied } = await guardedPreview(api);
  const coupling = at((await api.call('GET', '/apps/preview/pipeline-couplings')).body, 'id');
  if (what === 'apps') for (const app of ['shop-staging', 'shop']) await api.call('DELETE', `/apps/${app}`);
  else await api.call('DELETE', what === 'pipeline' ? '/pipelines/shop' : `/pipeline-couplings/${coupling}`);
  expect(applied()).toEqual({ [LOCKED_LOGIN.key]: LOCKED_LOGIN.hash, allow: 'home', deny: '10.0.0.1' });
  expect((await api.call('GET', '/kith/apps/preview/routing')).body).toMatchObject({
    notes: [expect.stringContaining('Nobody can sign in')],
  });
});
