import { expect, test, vi } from 'vitest';
import type { BackupId, BlobId, VolumeId } from '../../src/ids.ts';
import { dynoFact, peerAt, wantedSlot } from '../dynos/placement/builders.ts';
import { as, letIn, tokenFor } from './callers.ts';
import { at as textAt, startApi } from './harness.ts';
import type { Command } from '../../src/ledger/command.ts';

test('creates a volume on the responding peer, shows it by name or id, mounts it and destroys it', async () => {
  await using api = await startApi();
  const app = await api.deployedApp();
  const at = '/kith/apps/blog/volumes';
  const refused = await api.call('POST', at, { name: 'No Name' });
  expect(refused).toMatchObject({ status: 422, body: { id: 'invalid_params' } });
  const made = api.call('POST', at, { name: 'data' });
  const volume = await firstVolume();
  const { copy } = volume.place;
  api.localPeer.write(
    { type: 'volume.ready', app, volume: volume.id, by: api.localPeer.self, copy },
    { user: 'kith', request: null },
  );
  expect(await made).toMatchObject({ status: 201, body: { name: 'data', state: 'ready', mount: null } });
  const mount = { type: 'web', path: '/app/data' };
  expect(await api.call('PATCH', `${at}/data`, { mount })).toMatchObject({ status: 200, body: { mount } });
  expect(await api.call('GET', `${at}/${volume.id}`)).toMatchObject({ status: 200, body: { bytes: null } });
  expect(await api.call('DELETE', `${at}/data`)).toMatchObject({ status: 409 });
  await api.call('PATCH', `${at}/data`, { mount: null });
  expect(await api.call('DELETE', `${at}/data`)).toMatchObject({ status: 200 });
  expect(await api.call('GET', at)).toMatchObject({ status: 200, body: [] });
  expect(await api.call('GET', `${at}/data`)).toMatchObject({ status: 404 });

  async function firstVolume() {
    for (;;) {
      const [found] = api.localPeer.view().apps.get(app)?.volumes.values() ?? [];
      if (found !== undefined) return found;
      await new Promise((resolve) => setImmediate(resolve));
    }
  }
});

test('rejects an unknown peer', async () => {
  await using api = await startApi();
  await api.deployedApp();
  const answer = await api.call('POST', '/kith/apps/blog/volumes', { name: 'data', peer: 'nowhere' });
  expect(answer).toMatchObject({ status: 404, body: { resource: 'peer' } });
});

test.for([
  ['alive', 201],
  ['down', 409],
] as const)('waits for a host that has missed a probe, until it is %s', async ([verdict, status]) => {
  await using api = await startApi();
  await api.deployedApp();
  const { localPeer } = api;
  const host = { peer: localPeer.self, facts: null };
  localPeer.statuses.splice(0, Infinity, { ...host, verdict: 'unreachable' });
  using waits = vi.spyOn(localPeer, 'when');
  const made = api.call('POST', '/kith/apps/blog/volumes', { name: 'data', peer: host.peer });
  await vi.waitUntil(() => waits.mock.calls.length > 0, 60_000);
  localPeer.statuses[0] = { ...host, verdict };
  localPeer.changes.announce();
  expect(await made).toMatchObject({ status });
});

test("a one-off dyno waits for its volume's host if that has missed a probe", async () => {
  await using api = await startApi();
  const app = await api.deployedApp();
  const { localPeer } = api;
  const volume = '00000000-0000-4000-8000-000000000001' as VolumeId;
  const place = { peer: localPeer.self, copy: '00000000000000c1' };
  const by = { user: 'kith', request: null };
  localPeer.write({ type: 'volume.create', app, volume, name: 'data', place }, by);
  localPeer.write({ type: 'volume.ready', app, volume, by: place.peer, copy: place.copy }, by);
  localPeer.write({ type: 'volume.mount', app, volume, mount: { process: 'web', path: '/app/data' } }, by);
  localPeer.statuses.splice(0, Infinity, { peer: place.peer, facts: null, verdict: 'unreachable' });
  using waits = vi.spyOn(localPeer, 'when');
  const ran = api.call('POST', '/apps/blog/dynos', { command: 'ls', type: 'web' });
  await vi.waitUntil(() => waits.mock.calls.length > 0, 60_000);
  expect(localPeer.oneOffs).toEqual([]);
  localPeer.statuses[0] = { peer: place.peer, facts: null, verdict: 'alive' };
  localPeer.changes.announce();
  expect(await ran).toMatchObject({ status: 201 });
});

test('lists stored backups with their peers, and deletes them', async () => {
  await using api = await startApi();
  const app = await api.deployedApp();
  const volume = '00000000-0000-4000-8000-000000000001' as VolumeId;
  const { self } = api.localPeer;
  const by = { user: 'kith', request: null };
  const place = { peer: self, copy: '00000000000000c1' };
  api.localPeer.write({ type: 'volume.create', app, volume, name: 'data', place }, by);
  const kept = { peer: self, archive: 'a'.repeat(64) as BlobId, bytes: 9 };
  api.localPeer.write({ type: 'volume.backup', app, volume, backup: '1f0c22ab' as BackupId, kept }, by);
  const at = '/kith/apps/blog/volume-backups';
  expect(await api.call('GET', at)).toMatchObject({
    status: 200,
    body: [{ id: '1f0c22ab', volume: { name: 'data' }, bytes: 9, peer: { id: self }, held_by: [] }],
  });
  const restore = await api.call('POST', '/kith/apps/blog/volumes/data/restore', { backup: 'none' });
  expect(restore).toMatchObject({ status: 404, body: { resource: 'backup' } });
  expect(await api.call('DELETE', `${at}/1f0c22ab`)).toMatchObject({ status: 200 });
  expect(await api.call('GET', at)).toMatchObject({ status: 200, body: [] });
  expect(await api.call('DELETE', `${at}/1f0c22ab`)).toMatchObject({ status: 404 });
});

test('peers do not show dynos and volumes of apps that the caller may not view', async () => {
  await using api = await startApi();
  const app = await api.deployedApp();
  const { self: peer } = api.localPeer;
  const volume = '00000000-0000-4000-8000-000000000001' as VolumeId;
  const place = { peer, copy: '0'.repeat(16) };
  api.localPeer.write(
    { type: 'volume.create', app, volume, name: 'data', place },
    { user: 'kith', request: null },
  );
  api.localPeer.write(
    { type: 'volume.ready', app, volume, by: peer, copy: place.copy },
    { user: 'kith', request: null },
  );
  await api.call('PATCH', '/kith/apps/blog/volumes/data', { mount: { type: 'web', path: '/app/data' } });
  const { facts } = peerAt('attic', { dynos: [dynoFact(wantedSlot(`${app}/web.1`))] });
  api.localPeer.statuses[0] = { peer, verdict: 'alive', facts };
  expect((await api.call('GET', '/kith/peers')).body).toMatchObject([{ staying: [{ app: 'blog' }] }]);
  const stranger = as(api, tokenFor(api, 'eve@example.com', { role: 'collaborator' }));
  expect((await stranger('GET', '/kith/peers')).body).toMatchObject([
    { staying: [], running: [], volumes: [] },
  ]);
});

test('sharing a volume requires the right to operate both apps, and either can end it', async () => {
  await using api = await startApi();
  const [app, proxy] = [await api.deployedApp(), await api.deployedApp('proxy')];
  const volume = '00000000-0000-4000-8000-000000000001' as VolumeId;
  const [{ self }, copy] = [api.localPeer, '00000000000000c1'];
  const by = { user: 'kith', request: null };
  api.localPeer.write({ type: 'volume.create', app, volume, name: 'data', place: { peer: self, copy } }, by);
  api.localPeer.write({ type: 'volume.ready', app, volume, by: self, copy }, by);
  const [at, body] = ['/kith/apps/blog/volumes/data/shares', { app: 'proxy', type: 'web', path: '/srv' }];
  const operatorOf = (id: typeof app): ReturnType<typeof as> => {
    letIn(api, id, `${id}@example.com`, ['view', 'operate']);
    return as(api, tokenFor(api, `${id}@example.com`));
  };
  const { facts } = peerAt('attic', {
    dynos: [dynoFact(wantedSlot(`${proxy}/web.1`))],
    runtime: 'docker',
    format: 5,
  });
  api.localPeer.statuses[0] = { peer: self, verdict: 'alive', facts };
  const sides = { blog: operatorOf(app), proxy: operatorOf(proxy) };
  for (const [name, call] of Object.entries(sides)) {
    expect(await call('POST', at, body)).toMatchObject({ status: 403 });
    const made = await api.call('POST', at, body);
    expect(made).toMatchObject({ status: 201, body: { volume: { name: 'data' }, read_only: false } });
    const list = `/kith/apps/${name}/volume-shares`;
    expect((await call('GET', list)).body).toEqual([made.body]);
    expect((await api.call('GET', '/kith/peers')).body).toMatchObject([
      { staying: [{ app: 'proxy', volume: 'data', owner: 'blog' }] },
    ]);
    expect(await call('DELETE', `${list}/${textAt(made.body, 'id')}`)).toMatchObject({ status: 200 });
    expect((await call('GET', list)).body).toEqual([]);
  }
});

test('a live copy covers tied volumes, needs rights on their owners, and waits for a second host', async () => {
  await using api = await startApi();
  const apps = [await api.deployedApp(), await api.deployedApp('shop')] as const;
  const { self } = api.localPeer;
  const write = (command: Command): unknown => api.localPeer.write(command, { user: 'kith', request: null });
  for (const [at, app] of apps.entries()) {
    const [volume, copy] = [`00000000-0000-4000-8000-00000000000${at}` as VolumeId, '00000000000000c1'];
    write({ type: 'volume.create', app, volume, name: 'data', place: { peer: self, copy } });
    write({ type: 'volume.ready', app, volume, by: self, copy });
    write({
      type: 'volume.share',
      app: apps[0],
      process: 'web',
      path: `/app/${at}`,
      from: { owner: app, volume, isReadOnly: false },
    });
  }
  const at = '/kith/apps/blog/volumes/data';
  const bob = as(api, tokenFor(api, 'bob@example.com', { role: 'collaborator' }));
  letIn(api, apps[0], 'bob@example.com', ['view', 'operate']);
  expect(await bob('PUT', `${at}/live-copy`, { enabled: true })).toMatchObject({ status: 403 });
  expect((await api.call('GET', at)).body).not.toHaveProperty('live_copy');
  const waiting = { live_copy: { state: 'waiting', peer: null } };
  expect((await api.call('PUT', `${at}/live-copy`, { enabled: true })).body).toMatchObject({
    ...waiting,
    tied: [waiting],
  });
  expect((await bob('GET', `${at}x`)).body).toMatchObject({
    hint: 'List volumes with `kith volumes -a blog`. For a shared volume, name the app that owns it',
  });
});
