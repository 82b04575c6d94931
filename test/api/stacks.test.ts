import { expect, test } from 'vitest';
import { whyBuildpacks } from '../../src/deploys/builds/heroku-push.ts';
import { NEWEST_STACK, STACKS } from '../../src/stacks.ts';
import { runKith } from '../cli/run-kith.ts';
import { tokenFor } from './callers.ts';
import { at, startApi, type Harness } from './harness.ts';
import { SLUG } from './slug.ts';
import type { DynoFact } from '../../src/facts.ts';
import type { BlobId } from '../../src/ids.ts';
import { FakeStack } from './fake-stack.ts';

test("shows an uploaded stack with its size, its peers and the Docker Engine's state", async () => {
  const stack = new FakeStack();
  await using api = await startApi({ stack });
  const put = await api.call('PUT', '/kith/stacks/auto', 'a root file system');
  expect(put.status).toBe(201);
  stack.engine = { engine: true, image: 'kith/stack:bookworm', present: true, blob: null };
  const { body } = await api.call('GET', '/kith/stacks');
  expect(body).toMatchObject({
    stacks: [{ name: 'kith/stack:bookworm', arch: 'x64', bytes: 18, peers: [] }],
    engine: { answers: true, image: 'kith/stack:bookworm', present: true, blob: null },
  });
  expect(api.blobs.list()).toHaveLength(1);
});

test('rejects and discards a stack for the wrong architecture', async () => {
  await using api = await startApi({ stack: new FakeStack() });
  const put = await api.call('PUT', '/kith/stacks/arm64', 'a root file system');
  expect(put).toMatchObject({
    status: 422,
    body: { message: 'Cannot use this file as the arm64 stack: it is for x64' },
  });
  expect(api.blobs.list()).toHaveLength(0);
  expect((await api.call('GET', '/kith/stacks')).body).toMatchObject({ stacks: [] });
});

test.for(['/kith/stacks/auto', `/kith/upgrade/bundles/${'0'.repeat(64)}`])(
  'answers when the disk fills during an upload to %s',
  async (path) => {
    await using api = await startApi({ stack: new FakeStack() });
    api.blobs.write = async (source): Promise<never> => {
      await source.take(1).toArray();
      throw Object.assign(new Error('No space left'), { code: 'ENOSPC' });
    };
    const { body } = await api.call('PUT', path, 'x'.repeat(4 * 1024 ** 2));
    expect(body).toMatchObject({ message: "Cannot write: this host's disk is full" });
  },
);

test('an app can select a stack once the cluster has its image', async () => {
  const stack = new FakeStack();
  await using api = await startApi({ stack });
  await api.call('POST', '/apps', { name: 'blog' });
  const choose = (build_stack: string) => api.call('PATCH', '/apps/blog', { build_stack });
  expect(await choose('heroku-18')).toMatchObject({
    status: 422,
    body: { message: 'Cannot build "blog" on the stack "heroku-18": unknown stack' },
  });
  expect((await choose('debian-13')).status).toBe(409);
  stack.stack = STACKS[1]!;
  await api.call('PUT', '/kith/stacks/auto', 'a newer root file system');
  expect(await choose('debian-13')).toMatchObject({
    status: 200,
    body: { stack: { name: 'heroku-24' }, build_stack: { name: 'debian-13' } },
  });
  expect((await choose('heroku-24')).body).toMatchObject({ build_stack: { name: 'heroku-24' } });
  stack.stack = STACKS[0]!;
  await api.call('PUT', '/kith/stacks/auto', 'the default one');
  const { body } = await api.call('GET', '/kith/stacks');
  expect(body).toMatchObject({
    stacks: [
      { name: 'kith/stack:bookworm', arch: 'x64' },
      { name: 'kith/stack:trixie', arch: 'x64' },
    ],
  });
});

async function withDebian13(): Promise<Harness> {
  const stack = new FakeStack();
  stack.stack = NEWEST_STACK;
  const api = await startApi({ stack });
  await api.call('PUT', '/kith/stacks/auto', 'a newer root file system');
  return api;
}

test.each(['/apps', '/teams/apps'])('POST %s sets a known stack and ignores other values', async (path) => {
  await using api = await withDebian13();
  const stackFor = async (stack: unknown) =>
    at((await api.call('POST', path, { stack })).body, 'build_stack', 'name');
  expect(await stackFor('debian-13')).toBe('debian-13');
  expect(await stackFor('container')).toBe('container');
  for (const other of ['', null, 22]) expect(await stackFor(other)).toBe('heroku-24');
  expect(await stackFor('heroku-22')).toBe('heroku-22');
  expect([...api.localPeer.view().apps.values()].map(({ stack }) => stack)).not.toContain('heroku-22');
});

test('creates no app on a stack that has no image', async () => {
  await using api = await startApi();
  expect((await api.call('POST', '/apps', { stack: 'debian-13' })).status).toBe(409);
  expect((await api.call('GET', '/apps')).body).toEqual([]);
});

test('an app setup creates its app on the requested stack', async () => {
  await using api = await withDebian13();
  const { body } = await api.call('POST', '/sources');
  await fetch(at(body, 'source_blob', 'put_url'), { method: 'PUT', body: 'a tar ball' });
  const source_blob = { url: at(body, 'source_blob', 'get_url') };
  await api.call('POST', '/app-setups', { source_blob, app: { name: 'blog', stack: 'debian-13' } });
  expect(at((await api.call('GET', '/apps/blog')).body, 'build_stack', 'name')).toBe('debian-13');
});

test('a database server changes its stack only upwards, and only for pg:upgrade', async () => {
  await using api = await withDebian13();
  const app = await api.deployedApp('database');
  const port = await api.call('POST', '/kith/apps/database/ports', { type: 'worker' });
  const server = `postgres://kith:pw@${at(port.body, 'address')}/postgres`;
  await api.call('PATCH', '/kith/providers/kith-postgresql', { settings: { server } });
  const choose = async (build_stack: string, upgrade_database = false) =>
    (await api.call('PATCH', '/apps/database', { build_stack, upgrade_database })).status;
  expect(await choose('debian-13')).toBe(422);
  expect(await choose('debian-13', true)).toBe(200);
  api.localPeer.write(
    { type: 'release.deploy', app, slug: { ...SLUG, stack: 'debian-13' }, description: '' },
    { user: 'ann@example.com', request: null },
  );
  expect(await choose('heroku-24')).toBe(422);
  expect(await choose('heroku-24', true)).toBe(422);
  expect(await choose('debian-13')).toBe(200);
});

test('new apps and their uploaded slugs get debian-13', async () => {
  await using api = await withDebian13();
  api.localPeer.statuses.length = 0;
  api.localPeer.announce({ runtime: 'docker', arch: 'x64', stacks: ['debian-13'] });
  const create = async (body: object) =>
    at((await api.call('POST', '/apps', body)).body, 'build_stack', 'name');
  expect(await create({ name: 'blog' })).toBe('debian-13');
  expect(await create({ name: 'old', stack: 'heroku-24' })).toBe('heroku-24');
  expect((await api.call('GET', '/stacks')).body).toMatchObject([{ default: false }, { default: true }]);
  const upload = async (app: string) =>
    at(
      (await api.call('POST', `/apps/${app}/slugs`, { process_types: { web: 'true' } })).body,
      'stack',
      'name',
    );
  expect([await upload('old'), await upload('blog')]).toEqual(['heroku-24', 'debian-13']);
});

test('tells a stack that a user named from a preset one', async () => {
  await using api = await withDebian13();
  const stacks = { plain: null, later: null, former: 'heroku-22', newest: 'debian-13' };
  for (const [name, stack] of Object.entries(stacks)) await api.call('POST', '/apps', { name, stack });
  await api.call('PATCH', '/apps/later', { build_stack: 'debian-13' });
  const named = [...api.localPeer.view().apps.values()].filter(
    (app) => whyBuildpacks(app, null, false) !== null,
  );
  expect(named.map(({ name }) => name).toSorted()).toEqual(['former', 'later', 'newest']);
});

test('kith stack says when weekly fixes are off, and how to turn them on', async () => {
  await using api = await withDebian13();
  const env = { KITH_HOST: api.url, KITH_TOKEN: tokenFor(api, 'ann@example.com') };
  await runKith(['cluster:set', 'patch-stacks=off'], { env });
  expect((await runKith(['stack'], { env })).stdout).toContain('kith cluster:set patch-stacks=on');
  await runKith(['cluster:set', 'patch-stacks=on'], { env });
  const shown = await runKith(['stack'], { env });
  expect(shown).toMatchObject({ status: 0, stdout: expect.not.stringContaining('patch-stacks') });
});

test('an update of a stack without an image points to the other images', async () => {
  await using api = await withDebian13();
  const { status, body } = await api.call('POST', '/kith/stacks/update', { stack: 'heroku-24' });
  expect(status).toBe(409);
  expect(JSON.stringify(body)).toMatch(/Cannot update heroku-24.*`kith stack:update`/);
});

test('upgrade:finish warns that a named setting stays off', async () => {
  await using api = await withDebian13();
  const env = { KITH_HOST: api.url, KITH_TOKEN: tokenFor(api, 'ann@example.com') };
  const warningWhen = async (state: string) => {
    await runKith(['cluster:set', `patch-stacks=${state}`], { env });
    return (await runKith(['upgrade:finish', 'patch-stacks', '--confirm', 'upgrade'], { env })).stderr;
  };
  expect(await warningWhen('on')).toBe('');
  expect(await warningWhen('off')).toContain('kith cluster:set patch-stacks=on');
});

const [FORMER, CURRENT] = ['a', 'b'].map((digit) => ({ id: digit.repeat(64) as BlobId, bytes: 1 }));

/** An app with one web dyno, which has moved to the current image. */
async function movedApp(api: Harness) {
  const app = await api.deployedApp();
  const write = (command: Parameters<typeof api.localPeer.write>[0]) =>
    api.localPeer.write(command, { user: 'kith', request: null });
  const stand = (footing: object) => {
    const from = api.localPeer.view().apps.get(app)?.footings?.get('x64') ?? {};
    write({ type: 'stack.footing', app, key: 'x64', from, footing });
  };
  const runOn = (root: BlobId | undefined, more: Parameters<typeof api.localPeer.announce>[0] = {}) => {
    const dyno = { app, slot: `${app}/web.1`, type: 'web', index: 1, phase: 'up', crashes: 0, root };
    api.localPeer.statuses.length = 0;
    api.localPeer.announce({
      runtime: 'docker',
      blobs: [FORMER!.id],
      dynos: [dyno as DynoFact],
      ...more,
    });
  };
  write({ type: 'formation.scale', app, updates: [{ type: 'web', quantity: 1 }] });
  write({ type: 'stack.set', name: 'kith/stack:bookworm', arch: 'x64', blob: CURRENT!.id, bytes: 1 });
  stand({ proven: CURRENT, move: { from: FORMER, to: CURRENT!.id, at: 1, doneAt: 2 } });
  runOn(CURRENT!.id);
  return { app, write, stand, runOn };
}

test('stack:hold is done only once the dynos run on the former stack, and --off ends it', async () => {
  await using api = await startApi({ stack: new FakeStack() });
  const { runOn } = await movedApp(api);
  const env = { KITH_HOST: api.url, KITH_TOKEN: tokenFor(api, 'ann@example.com') };
  const kith = (line: string) => runKith(`${line} -a blog`.split(' '), { env });
  const late = await kith('stack:hold --timeout 1s');
  expect(late).toMatchObject({ status: 1, stderr: expect.stringContaining('The hold stays') });
  expect(late.stderr).not.toContain('done');
  runOn(FORMER!.id);
  expect(await kith('stack:hold')).toMatchObject({
    status: 0,
    stderr: expect.stringMatching(/done[^]*no security fixes/),
  });
  expect((await kith('stack')).stdout).toContain('kith stack:hold --off -a blog');
  expect((await kith('stack:hold --off')).stdout).toContain('is taking the new stack');
  const events = (await kith('events')).stdout;
  for (const line of ['Put the app on hold', 'Ended the hold']) expect(events).toContain(line);
});

test('a hold is refused with its reason if there is no stack to go back to', async () => {
  await using api = await startApi({ stack: new FakeStack() });
  const { app, write, stand, runOn } = await movedApp(api);
  const refusal = async () => {
    const { status, body } = await api.call('PUT', '/kith/apps/blog/stack-hold');
    return `${status} ${at(body, 'message')}`;
  };
  runOn(CURRENT!.id, { blobs: [] });
  expect(await refusal()).toMatch(/^409 .*no host that is up has that image/);
  stand({ proven: CURRENT });
  expect(await refusal()).toMatch(/^409 .*no earlier stack/);
  runOn(undefined, { runtime: 'process' });
  expect(await refusal()).toMatch(/^409 .*do not run on one of the cluster's stack images/);
  write({ type: 'release.deploy', app, slug: { ...SLUG, format: 'image' }, description: '' });
  expect(await refusal()).toMatch(/^409 .*container image/);
});
