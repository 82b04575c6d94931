import { expect, test } from 'vitest';
import { mustFindApp } from '../../src/api/app.ts';
import { mustStillDeploy } from '../../src/api/deploys/repository.ts';
import type { AppId, VolumeId } from '../../src/ids.ts';
import { FORMAT } from '../../src/ledger/format.ts';
import { runKith } from '../cli/run-kith.ts';
import { as, letIn, tokenFor } from './callers.ts';
import { at, startApi, type Harness } from './harness.ts';
import { RIGHTS } from './rights-table.ts';
import { privilegeProblems } from '../../src/monitoring/problems/checks/ways.ts';
import { mustFindVolume } from '../../src/api/data/volume.ts';
import { firstRoles } from '../../src/ledger/volumes/roles.ts';
import { peerIdOf } from '../../src/ledger/signing.ts';

const WEB = '/kith/apps/blog/containers/web';
const BOB = 'bob@example.com';
const NICE = { kind: 'capability', name: 'SYS_NICE' };
const ROOT = { privileges: [{ kind: 'privileged' }] };

/** Bob has every permission on the app. */
async function setUp() {
  const api = await startApi();
  api.localPeer.announce({ runtime: 'docker', format: FORMAT });
  const app = await api.deployedApp();
  const bob = as(api, tokenFor(api, BOB, { role: 'member' }));
  letIn(api, app, BOB, ['deploy', 'operate', 'manage']);
  return { api, app, bob, [Symbol.asyncDispose]: () => api[Symbol.asyncDispose]() };
}

function createVolume({ localPeer }: Harness, app: AppId, number = 1): void {
  const volume = `00000000-0000-4000-8000-00000000000${number}` as VolumeId;
  const place = { peer: localPeer.self, copy: `00000000000000c${number}` };
  localPeer.write(
    { type: 'volume.create', app, volume, name: 'data', place },
    { user: 'kith', request: null },
  );
  localPeer.write(
    { type: 'volume.ready', app, volume, by: place.peer, copy: place.copy },
    { user: 'kith', request: null },
  );
}

test('only an admin with a global token grants, and anyone who deploys revokes', async () => {
  await using stage = await setUp();
  const { api, bob } = stage;
  const privileges = [NICE];
  for (const call of [bob, as(api, tokenFor(api, 'ann@example.com', { scopes: ['write-protected'] }))]) {
    expect((await call('PATCH', WEB, { privileges })).status).toBe(403);
    expect(
      (await call('POST', '/kith/apps/blog/image/deploys', { image: '127.0.0.1:1/a', privileges })).status,
    ).toBe(403);
    expect((await api.call('PATCH', WEB, { privileges })).body).toMatchObject({ privileges });
    expect((await call('PATCH', WEB, { privileges: [] })).status).toBe(200);
  }
});

test('others can only view an app that equals root, on every route', async () => {
  await using stage = await setUp();
  const { api, app, bob } = stage;
  const staging = await api.deployedApp('staging');
  letIn(api, staging, BOB, ['deploy', 'operate']);
  createVolume(api, staging);
  const pipeline = at((await bob('POST', '/pipelines', { name: 'site' })).body, 'id');
  await api.call('PATCH', WEB, ROOT);
  const named = RIGHTS.filter(
    ({ path, needs }) => path.includes(':app') && !/view|nothing|admin/.test(needs.join()),
  );
  const requests: (readonly [string, string, object?])[] = [
    ...named.map(
      ({ method, path }) => [method, path.replace(':app', 'blog').replaceAll(/:\w+/g, 'x')] as const,
    ),
    ['GET', '/blog.git/info/refs?service=git-receive-pack'],
    ['POST', '/v2/blog/web/blobs/uploads/'],
    ['PUT', '/v2/blog/web/manifests/latest'],
    ['POST', '/pipeline-couplings', { app: 'blog', pipeline, stage: 'production' }],
    [
      'POST',
      '/pipeline-promotions',
      { pipeline: { id: pipeline }, source: { app: { id: staging } }, targets: [{ app: { id: app } }] },
    ],
    ['POST', '/addon-attachments', { app: 'blog', addon: 'x' }],
    ['POST', '/account/app-transfers', { app: 'blog', recipient: BOB }],
    ['POST', '/kith/apps/staging/volumes/data/shares', { app: 'blog', type: 'web', path: '/app/data' }],
  ];
  for (const [method, path, body] of requests) {
    const answer = await bob(method, path, body);
    expect
      .soft([method, path, answer.status, JSON.stringify(answer.body)])
      .toEqual([method, path, 403, expect.stringContaining('equal root')]);
  }
  expect((await bob('GET', WEB)).body).toMatchObject(ROOT);
  await api.call('PATCH', WEB, { privileges: [NICE] });
  expect((await bob('PATCH', '/apps/blog/config-vars', { A: 'b' })).status).toBe(200);
});

test('builds and automatic deploys from before the grant are not released', async () => {
  await using stage = await setUp();
  const { api, app } = stage;
  await api.call('PATCH', WEB, ROOT);
  const view = api.localPeer.view();
  const locked = mustFindApp(view, app);
  const slug = locked.recent.slugs[0]?.slug ?? expect.unreachable();
  expect(() => mustStillDeploy(view, locked, { user: BOB })).toThrow('no longer');
  expect(() =>
    api.localPeer.write({ type: 'release.deploy', app, slug, description: '' }, { user: BOB, request: null }),
  ).toThrow('equal root');
});

test('commands add, replace, list and remove privileges, and reject invalid ones', async () => {
  await using stage = await setUp();
  const env = {
    KITH_HOST: stage.api.url,
    KITH_TOKEN: tokenFor(stage.api, 'ann@example.com'),
    KITH_APP: 'blog',
  };
  const kith = (line: string) => runKith(line.split(' '), { env });
  expect(
    (await kith('containers:set web cap_add=cap_net_admin cap-add=SYS_NICE sysctl=net.a=1 pid=host')).stderr,
  ).toContain('pid=host equals root');
  await kith('containers:set web sysctl=net.a=2 volume=/:/host:ro');
  await kith('containers:unset web pid cap_add=SYS_NICE');
  for (const wrong of [
    'cap_add=FLY',
    'sysctl=vm.swappiness=1',
    'volume=/srv:/srv',
    'volume=/proc/../root:/a',
    'gpus=0',
    'pid=1',
    'privileged',
  ])
    expect([wrong, (await kith(`containers:set web ${wrong}`)).status]).not.toEqual([wrong, 0]);
  expect((await kith('containers')).stdout.match(/(?<=web +)\S.*/g)?.map((row) => row.split(/ +/))).toEqual([
    ['cap_add', 'NET_ADMIN'],
    ['sysctl', 'net.a=2'],
    ['volume', '/:/host:ro'],
  ]);
});

test('shows a VPN by its name, and removes a privilege in the spelling that set it', async () => {
  await using stage = await setUp();
  const env = { KITH_HOST: stage.api.url, KITH_TOKEN: tokenFor(stage.api, 'ann@example.com') };
  const kith = (line: string) => runKith([...line.split(' '), '-a', 'torrents'], { env });
  await stage.api.call('POST', '/apps', { name: 'torrents' });
  const settings = 'web network=blog:web cap_add=sys_nice volume=/proc/:/host:rw';
  await kith(`containers:set ${settings}`);
  expect((await kith('containers')).stdout).toContain('blog:web');
  await kith(`containers:unset ${settings}`);
  expect((await kith('containers')).stdout).toContain('No container settings');
});

test('an app that can write to its host folder is locked too', async () => {
  await using stage = await setUp();
  const { api } = stage;
  letIn(api, await api.deployedApp('other'), BOB, ['deploy']);
  for (const [name, path] of Object.entries({
    all: '/srv/all',
    part: '/srv/all/part',
    apart: '/srv/apart',
  })) {
    const place = { path, realPath: path, mountPoint: '/', fileSystem: 'ext4' };
    api.localPeer.write(
      { type: 'folder.set', name, host: api.localPeer.self, place },
      { user: 'kith', request: null },
    );
  }
  const folder = { kind: 'folder', name: 'part', path: '/data', readonly: true };
  await api.call('PATCH', WEB, { privileges: [...ROOT.privileges, folder] });
  const statusWith = async (name: string, readonly: boolean) => {
    await api.call('PATCH', '/kith/apps/other/containers/web', {
      privileges: [{ ...folder, name, readonly }],
    });
    return (await stage.bob('PATCH', '/apps/other/config-vars', { A: 'b' })).status;
  };
  expect(await statusWith('all', true)).toBe(200);
  expect(await statusWith('apart', false)).toBe(200);
  expect(await statusWith('all', false)).toBe(403);
  const eve = as(api, tokenFor(api, 'eve@example.com', { role: 'collaborator' }));
  letIn(api, stage.app, 'eve@example.com', ['view']);
  expect((await eve('GET', '/kith/apps/blog/routing')).body).toHaveProperty('ways_in.0', {
    kind: 'folder',
    text: 'Users and dynos of another app can write to the folder part',
    skips: null,
    equals_root: true,
  });
});

test('a disk locks an app, and the doctor names it', async () => {
  await using stage = await setUp();
  const { api, bob } = stage;
  const pin = (device: string) =>
    api.call('PUT', '/kith/apps/blog/formation/web/pin', { peer: '~', devices: [device] });
  const change = async () => (await bob('PATCH', '/apps/blog/config-vars', { A: 'b' })).status;
  expect((await pin('/dev/sda')).body).toHaveProperty('warnings');
  expect(privilegeProblems(api.localPeer.view())).toMatchObject([{ id: 'device_equals_root' }]);
  expect(await change()).toBe(403);
  expect((await pin('/dev/ttyUSB0')).body).not.toHaveProperty('warnings');
  expect(await change()).toBe(200);
});

test('root locks every app in a chain of writers, but no reader', async () => {
  await using stage = await setUp();
  const { api, bob } = stage;
  const names = ['owner', 'guest', 'distant', 'reader'];
  for (const [index, name] of names.entries()) {
    const app = await api.deployedApp(name);
    letIn(api, app, BOB, ['deploy', 'operate']);
    createVolume(api, app, index + 1);
  }
  const share = (from: string, app: string, read_only: boolean) =>
    api.call('POST', `/kith/apps/${from}/volumes/data/shares`, {
      app,
      type: 'web',
      path: `/app/${from}`,
      read_only,
    });
  const statuses = () =>
    Promise.all(
      names.map(async (name) => (await bob('PATCH', `/apps/${name}/config-vars`, { A: 'b' })).status),
    );
  await api.call('PATCH', WEB, ROOT);
  await share('owner', 'guest', false);
  await share('owner', 'reader', true);
  await share('distant', 'guest', true);
  const { body } = await share('owner', 'blog', true);
  expect(body).toHaveProperty('warnings.length', 3);
  expect(await statuses()).toEqual([403, 403, 403, 200]);
  for (const action of ['files', 'restore'])
    expect((await bob('PUT', `/kith/apps/owner/volumes/data/${action}`)).status).toBe(403);
  await api.call('DELETE', `/kith/apps/blog/volume-shares/${at(body, 'id')}`);
  expect(await statuses()).toEqual([200, 200, 200, 200]);
});

test('no resource shows a collaborator the name of an unrelated app', async () => {
  await using stage = await setUp();
  const { api, app } = stage;
  const hidden = await api.deployedApp('unrelated');
  createVolume(api, hidden);
  const root = '/kith/apps/unrelated';
  for (const [method, path, body] of [
    ['POST', `${root}/ports`, { type: 'worker' }],
    ['POST', `${root}/published-ports`, { type: 'web', port: 8096 }],
    ['PUT', `${root}/service-names`, { group: 'media', services: [] }],
    ['PUT', `${root}/volumes/data/live-copy`, { enabled: true }],
  ] as const)
    expect((await api.call(method, path, body)).status, path).toBeLessThan(300);
  const { id: volume, place, mirror } = mustFindVolume(mustFindApp(api.localPeer.view(), hidden), 'data');
  const follower = { peer: peerIdOf(new Uint8Array(32).fill(7)), copy: '00000000000000c2', slot: 2 } as const;
  const roles = { ...firstRoles(place), version: 1, follower };
  const by = { user: 'kith', request: null };
  api.localPeer.write({ type: 'member.admit', peer: follower.peer, invite: null, name: 'cellar' }, by);
  api.localPeer.write(
    { type: 'volume.mirror-roles', app: hidden, volume, base: mirror?.base ?? '', roles },
    by,
  );
  expect((await api.call('GET', '/kith/peers/cellar')).body).toHaveProperty('live_copies.0.app', 'unrelated');
  const eve = as(api, tokenFor(api, 'eve@example.com', { role: 'collaborator' }));
  letIn(api, app, 'eve@example.com', ['view']);
  const paths = RIGHTS.filter(({ method, needs }) => method === 'GET' && /^(?:user|view)$/.test(needs.join()))
    .map(({ path }) => path.replace(':app', 'blog').replace(':peer', 'cellar'))
    .filter((path) => !/:|openapi|schema|catalogue/.test(path));
  for (const path of paths)
    expect.soft(JSON.stringify((await eve('GET', path)).body ?? ''), path).not.toContain('unrelated');
});
