import { expect, test } from 'vitest';
import { containerEndpoints } from '../../src/api/endpoints/containers.ts';
import { CONTAINER_NEEDS, idleInBuild, idleRules, RULE_NEEDS } from '../../src/api/idle-settings.ts';
import { RULE_KEYS } from '../../src/api/routing/parse-rule.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import { currentSlug } from '../../src/ledger/releases/current-release.ts';
import type { SlugRef } from '../../src/ledger/releases/release-types.ts';
import { bareApp } from '../helpers/bare-app.ts';
import { startApi } from './harness.ts';
import type { ZodObject } from 'zod';
import { BY_KITH } from '../../agent/lib/by-kith.ts';
import type { ProcessType } from '../../src/ids.ts';

const CONTAINERS = '/kith/apps/blog/containers';
const FOR_SLUGS = { port: 3000, loopback: true, stop_timeout: 40, boot_timeout: 180 };
const FOR_IMAGES = {
  user: 'www',
  root: true,
  cap_drop: ['CHOWN'],
  privileges: [{ kind: 'privileged' }],
  entrypoint: ['a'],
  working_dir: '/srv',
  hostname: 'a',
  domainname: 'b',
  extra_hosts: ['nas:192.168.1.5'],
  docker_defaults: true,
  offline: true,
  tunnel: true,
  init: false,
  stop_signal: 'SIGINT',
  sized: false,
  memory_mib: 64,
  reserved_mib: 32,
  cpus: 1,
  pids: 9,
  shm_mib: 128,
  files: { '/a': { content: '' } },
};

test('every setting and rule says what it needs, and has an example here', () => {
  const settings = Object.keys((containerEndpoints.update.body as unknown as ZodObject).shape)
    .filter((name) => name !== 'boot_fallback')
    .sort();
  expect(Object.keys(CONTAINER_NEEDS).sort()).toEqual(settings);
  expect(Object.keys({ ...FOR_SLUGS, ...FOR_IMAGES }).sort()).toEqual(settings);
  expect(Object.keys(RULE_NEEDS)).toEqual(RULE_KEYS);
});

test('a pushed app accepts every setting, and names each that does nothing', async () => {
  await using api = await startApi();
  await api.deployedApp();
  expect((await api.call('PATCH', `${CONTAINERS}/web`, FOR_SLUGS)).body).not.toHaveProperty('notes');
  for (const [name, value] of Object.entries(FOR_IMAGES)) {
    expect((await api.call('PATCH', `${CONTAINERS}/web`, { [name]: value })).body).toMatchObject({
      notes: expect.arrayContaining([
        `The setting ${name} has no effect, because blog does not run an image`,
      ]),
    });
  }
});

test.each([
  ['containers/run', { stop_timeout: 35 }, 'on one-off dynos'],
  ['containers/worker', { boot_timeout: 60 }, 'waits for no port of worker'],
  ['containers/worker', { port: 3000 }, 'waits for no port of worker'],
  ['health-checks/run', { command: 'true' }, 'on one-off dynos'],
])('%s says that %j has no effect', async (path, body, reason) => {
  await using api = await startApi();
  await api.deployedApp();
  const reply = await api.call(path.startsWith('health') ? 'PUT' : 'PATCH', `/kith/apps/blog/${path}`, body);
  expect(reply.body).toMatchObject({ notes: [expect.stringContaining(reason)] });
});

test.each([
  ['exempt', 'exempt has no effect without a login'],
  ['allow:81', 'allow:81 has no effect without port:81'],
  ['allow', undefined],
])('the rule %s alone gets the note %s', (key, note) => {
  expect(idleRules(bareApp({ routing: new Map([[key, 'x']]) }))[0]).toBe(note);
});

test('a build names earlier settings and entries of app.json that it cannot use', async () => {
  await using api = await startApi();
  const id = await api.deployedApp();
  const earlier = { app: id, process: 'web' as ProcessType, settings: { port: 80 }, files: {} };
  await api.localPeer.command({ type: 'container.update', ...earlier }, BY_KITH);
  const app = api.localPeer.view().apps.get(id) as App;
  expect(idleInBuild(app, { ...(currentSlug(app) as SlugRef), checks: { web: [], wbe: [] } })).toEqual([
    'web: The setting port has no effect, because it was set for an image. To apply it: kith ps:set web port=80 -a blog',
    '"healthchecks.wbe" in app.json has no effect, because blog has no process type "wbe"',
  ]);
});

test('a stop_timeout that is longer than a shutdown waits is accepted with a note', async () => {
  await using api = await startApi();
  await api.deployedApp();
  expect((await api.call('PATCH', `${CONTAINERS}/web`, { stop_timeout: 41 })).body).toMatchObject({
    stop_timeout: 41,
    notes: [expect.stringContaining('waits 40 to 100 s')],
  });
});

test('the default size warns that it does not limit an unsized image', async () => {
  await using api = await startApi();
  const app = await api.deployedApp();
  const resize = async (size: string): Promise<unknown> =>
    (await api.call('PATCH', '/apps/blog/formation/web', { size })).body;
  await api.call('PATCH', `${CONTAINERS}/web`, { sized: false });
  expect(await resize('basic')).not.toHaveProperty('warnings');
  const slug = {
    ...(currentSlug(api.localPeer.view().apps.get(app) as App) as SlugRef),
    format: 'image' as const,
  };
  await api.localPeer.command({ type: 'release.deploy', app, slug, description: '' }, BY_KITH);
  expect(await resize('standard-2x')).not.toHaveProperty('warnings');
  expect(await resize('basic')).toMatchObject({ warnings: [expect.stringContaining('sized=true')] });
});
