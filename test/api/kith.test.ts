import { expect, test } from 'vitest';
import { peerIdOf } from '../../src/ledger/signing.ts';
import { at, startApi } from './harness.ts';

const ADMIN = { user: 'ann@example.com', request: null };
const OTHER = peerIdOf(new Uint8Array(32).fill(7));

test('shows the cluster with its CA and members', async () => {
  await using api = await startApi();
  const { body } = await api.call('GET', '/kith/cluster');
  expect(body).toMatchObject({
    name: 'attic',
    ca_cert: 'CA',
    self: { id: api.localPeer.self },
    members: [{ id: api.localPeer.self }],
  });
  const before = (body as { writes: number }).writes;
  expect(before).toBe(api.localPeer.view().known);
  api.localPeer.write({ type: 'member.admit', peer: OTHER, invite: null, name: 'cellar' }, ADMIN);
  const after = await api.call('GET', '/kith/cluster');
  expect((after.body as { writes: number }).writes).toBeGreaterThan(before);
});

test('shows peers by name or partial id, and removes any peer except the responding one', async () => {
  await using api = await startApi();
  api.localPeer.announce();
  api.localPeer.write({ type: 'member.admit', peer: OTHER, invite: null, name: 'cellar' }, ADMIN);
  const { body } = await api.call('GET', '/kith/peers');
  expect(body).toMatchObject([
    {
      name: 'attic',
      self: true,
      state: 'alive',
      memory_mib: 4_096,
      dynos: 0,
      addresses: { api: '127.0.0.1:1' },
    },
    { name: 'cellar', self: false, state: 'unknown', version: null },
  ]);
  for (const name of ['cellar', OTHER, OTHER.slice(-6)]) {
    expect((await api.call('GET', `/kith/peers/${name}`)).body).toMatchObject({ id: OTHER });
  }
  expect((await api.call('DELETE', '/kith/peers/~')).status).toBe(422);
  expect((await api.call('DELETE', '/kith/peers/cellar')).body).toMatchObject({ id: OTHER });
  expect((await api.call('GET', '/kith/peers')).body).toHaveLength(1);
  expect((await api.call('GET', '/kith/peers/cellar')).body).toMatchObject({ resource: 'peer' });
});

test('any peer can start and stop draining a peer by name', async () => {
  await using api = await startApi();
  api.localPeer.announce();
  api.localPeer.write({ type: 'member.admit', peer: OTHER, invite: null, name: 'cellar' }, ADMIN);
  expect((await api.call('PATCH', '/kith/peers/~', { draining: true })).body).toMatchObject({
    draining: true,
  });
  expect((await api.call('PATCH', '/kith/peers/attic', { draining: false })).body).toMatchObject({
    draining: false,
  });
  const facts = { ...api.localPeer.statuses[0]!.facts!, peer: OTHER, name: 'cellar', draining: true };
  api.localPeer.statuses.push({ peer: OTHER, verdict: 'alive', facts });
  const other = await api.call('PATCH', '/kith/peers/cellar', { draining: true });
  expect(other).toMatchObject({ status: 202, body: { name: 'cellar', draining: true } });
  const { self } = api.localPeer;
  expect(api.localPeer.drains).toEqual([
    { peer: self, on: true },
    { peer: self, on: false },
    { peer: OTHER, on: true },
  ]);
});

test('draining and garbage collection fail immediately for a peer that is down', async () => {
  await using api = await startApi();
  api.localPeer.write({ type: 'member.admit', peer: OTHER, invite: null, name: 'cellar' }, ADMIN);
  api.localPeer.statuses.push({ peer: OTHER, verdict: 'gone', facts: null });
  const message = 'The agent on "cellar" is not responding: the host is gone';
  const drained = await api.call('PATCH', '/kith/peers/cellar', { draining: true });
  expect(drained).toMatchObject({ status: 503, body: { message } });
  const collected = await api.call('POST', '/kith/collections', { peer: 'cellar' });
  expect(collected).toMatchObject({ status: 503, body: { message } });
  expect([api.localPeer.drains, api.localPeer.collections]).toEqual([[], []]);
});

test('rejects garbage collection on a read-only disk and explains why', async () => {
  await using api = await startApi();
  api.localPeer.announce({ disk: { freeMiB: 9, totalMiB: 1_024, trouble: 'read-only' } });
  const { status, body } = await api.call('POST', '/kith/collections');
  expect([status, at(body, 'message')]).toEqual([
    503,
    'Cannot free disk space on "attic": the disk is read-only',
  ]);
});

test('a removed peer is unhealthy', async () => {
  await using api = await startApi();
  expect(await api.call('GET', '/health')).toMatchObject({ status: 200, body: { ok: true } });
  api.localPeer.write({ type: 'member.admit', peer: OTHER, invite: null, name: 'cellar' }, ADMIN);
  api.localPeer.write({ type: 'member.remove', peer: api.localPeer.self }, ADMIN);
  const removed = { ok: false, fault: 'removed' };
  expect(await api.call('GET', '/health')).toMatchObject({ status: 503, body: removed });
});

test('no token works while the view includes undone ops', async () => {
  await using api = await startApi();
  api.localPeer.hasUndoneOps = true;
  expect(await api.call('GET', '/apps')).toMatchObject({ status: 503, body: { id: 'unavailable' } });
});

test('a peer that cannot write to its disk is unhealthy', async () => {
  await using api = await startApi();
  api.localPeer.announce({ disk: { freeMiB: 0, totalMiB: 1_024, trouble: 'full' } });
  const fault = { ok: false, fault: 'disk' };
  expect(await api.call('GET', '/health')).toMatchObject({ status: 503, body: fault });
});

test('collects garbage on the responding peer or a specified one', async () => {
  await using api = await startApi();
  api.localPeer.write({ type: 'member.admit', peer: OTHER, invite: null, name: 'cellar' }, ADMIN);
  const collected = await api.call('POST', '/kith/collections');
  expect(collected).toMatchObject({ status: 201, body: { removed_blobs: 2, kept_bytes: 1024 ** 2 } });
  await api.call('POST', '/kith/collections', { peer: 'cellar' });
  expect(api.localPeer.collections).toEqual([api.localPeer.self, OTHER]);
});

test('an invite lasts an hour by default, and a week at most', async () => {
  await using api = await startApi();
  const made = await api.call('POST', '/kith/invites');
  expect([made.status, at(made.body, 'token')]).toEqual([201, 'kith1.invitation']);
  await api.call('POST', '/kith/invites', { ttl_seconds: 60 });
  expect(api.localPeer.invites).toEqual([3_600_000, 60_000]);
  expect((await api.call('POST', '/kith/invites', { ttl_seconds: 604_801 })).status).toBe(422);
});

test('joining returns the cluster', async () => {
  await using api = await startApi();
  const { status, body } = await api.call('POST', '/kith/join', { token: 'kith1.abc' });
  expect([status, at(body, 'name')]).toEqual([200, 'attic']);
  expect(api.localPeer.joins).toEqual(['kith1.abc']);
});

test('doctor reports no problems for a healthy cluster', async () => {
  await using api = await startApi();
  api.localPeer.announce();
  expect((await api.call('GET', '/kith/doctor')).body).toMatchObject({
    problems: [],
    quarantined: [],
    waiting: 0,
  });
});

test('doctor names a live host that does not answer its self-check', async () => {
  await using api = await startApi();
  api.localPeer.announce();
  api.localPeer.silent = [api.localPeer.self];
  expect((await api.call('GET', '/kith/doctor')).body).toMatchObject({
    problems: expect.arrayContaining([
      expect.objectContaining({ id: 'check_failed', message: expect.stringContaining('did not answer') }),
    ]),
  });
});
