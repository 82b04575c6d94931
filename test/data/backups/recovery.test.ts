import { expect, test } from 'vitest';
import {
  appId,
  blobId,
  slugOf,
  clusterWithApp,
  NOON,
  setConfig,
  sync,
  testEpoch,
  testSigner,
  type TestPeer,
} from '../../ledger/builders.ts';
import { missingBlobs } from '../../../src/data/backups/obstacles.ts';
import { restoredLedger } from '../../../src/data/backups/restored-ledger.ts';
import type { AddonId, VolumeId, BackupId } from '../../../src/ids.ts';
import { applyOps, emptyFold } from '../../../src/ledger/fold.ts';
import { emptyLedger, withStoredOps } from '../../../src/ledger/ledger.ts';
import { planVolumes, type VolumeStep } from '../../../src/data/volumes/plan-volumes.ts';
import { mustReadAnyDump } from '../../../agent/data/backups/recover-databases.ts';
import { recoveringPeer } from '../../../src/data/backups/recovering-peer.ts';
import type { StoredBackup } from '../../../src/ledger/backups/stored-backups.ts';
import { remainingWork } from '../../../src/data/backups/remaining-work.ts';
import {
  closedBy,
  hasOutdatedLogins,
  unfinishedRecoveries,
  type Recovering,
} from '../../../src/ledger/volumes/recovery.ts';
import type { DatabaseRecovery, RecoveryProgress } from '../../../src/ledger/volumes/recovery-types.ts';
import { mustFindVolume } from '../../../src/api/data/volume.ts';
import { takeoverWarnings } from '../../../src/data/backups/host-recovery.ts';
import { planRecovery } from '../../../src/data/backups/plan-recovery.ts';
import { recoveryObstacle } from '../../../src/data/backups/recovery-notes.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import { peerFacts } from '../../dynos/placement/builders.ts';

const REF = { app: appId(1), volume: appId(2) as string as VolumeId };
const [OLD, NEW] = ['a'.repeat(16), 'b'.repeat(16)];

/** Two peers, the first of which has a volume. */
function withVolume(): readonly [TestPeer, TestPeer] {
  const [a, b] = clusterWithApp(2);
  if (a === undefined || b === undefined) throw new Error('No peers');
  a.run({ type: 'volume.create', ...REF, name: 'data', place: { peer: a.id, copy: OLD } });
  a.run({ type: 'volume.ready', ...REF, by: a.id, copy: OLD });
  sync(a, b);
  return [a, b];
}

function stepsOf(peer: TestPeer, copy: string): readonly VolumeStep[] {
  return planVolumes(peer.view, peer.id, [{ volume: REF.volume, copy, state: 'live' }], new Set());
}

test('a host that returns after a recovery gives up its copy and its hold', () => {
  const [a, b] = withVolume();
  a.run({ type: 'volume.hold', ...REF, by: a.id, why: 'backup' });
  b.run({ type: 'volume.recover', ...REF, from: { peer: a.id, copy: OLD }, to: { peer: b.id, copy: NEW } });
  a.receive(b.ops);
  expect(stepsOf(a, OLD)).toEqual([]);
  b.run({ type: 'volume.ready', ...REF, by: b.id, copy: NEW });
  sync(a, b);
  expect(stepsOf(a, OLD)).toMatchObject([{ tag: 'discard' }]);
  expect(stepsOf(b, NEW)).toMatchObject([{ tag: 'release' }]);
});

test('a backup by any member restores all writes, and so does a backup of the restored cluster', () => {
  const [a, b] = withVolume();
  a.run({ type: 'upgrade.set', target: { id: appId(3), version: '0.0.1', bundles: {}, mayDowngrade: true } });
  a.run({ type: 'volume.mirror', ...REF, wish: { isOn: true, peer: b.id, failover: 'auto' } });
  a.run(setConfig({ A: '1' }));
  b.run(setConfig({ B: '2' }));
  sync(a, b);
  // The new hosts' clocks are behind.
  const common = { name: 'new', dataKey: NEW, copies: new Map([[REF.volume, NEW]]), wall: NOON / 2 };
  const [second, third] = [testSigner(7), testSigner(8)];
  const saved = withStoredOps(emptyLedger(), b.ops, NOON);
  const once = restoredLedger(saved, { ...common, former: b.signer, heir: second, epoch: testEpoch('1') });
  const twice = restoredLedger(withStoredOps(saved, once.ops, NOON), {
    ...common,
    former: second,
    heir: third,
    epoch: testEpoch('2'),
  });
  const { view } = applyOps(emptyFold(), [...b.ops, ...once.ops, ...twice.ops]);
  expect([...view.members.values()].filter(({ state }) => state === 'member')).toMatchObject([
    { peer: third.peer },
  ]);
  expect(view.upgrade).toBeNull();
  expect(view.waiting).toBe(0);
  expect(new Map(view.apps.get(REF.app)?.releases)).toEqual(new Map(a.app().releases));
  expect(view.apps.get(REF.app)?.volumes.get(REF.volume)?.place.peer).toBe(third.peer);
  expect(view.apps.get(REF.app)?.volumes.get(REF.volume)?.mirror).toMatchObject({
    peer: null,
    failover: 'manual',
  });
});

test.each([
  ['a mirror that is newer than the backup', 300, 'alive', null, 'mirror'],
  ['a mirror whose rounded age only seems older', 660, 'alive', null, 'mirror'],
  ['a mirror that is only seconds older than the backup', 720, 'alive', null, 'mirror'],
  ['a backup that is newer than the mirror', 900, 'alive', null, 'backup'],
  ['a backup that the user names', 300, 'alive', '1f0c22ab', 'backup'],
  ['a backup if the mirror is incomplete', undefined, 'alive', null, 'backup'],
  ["nothing while the mirror's host is off", 300, 'down', null, 'refused'],
] as const)('a recovery chooses %s', (_name, ageSeconds, verdict, backup, tag) => {
  const [a, b] = withVolume();
  a.run({
    type: 'volume.backup',
    ...REF,
    backup: '1f0c22ab' as BackupId,
    kept: { peer: b.id, archive: blobId('files'), bytes: 1 },
  });
  a.run({ type: 'volume.mirror', ...REF, wish: { isOn: true, peer: null, failover: 'manual' } });
  const seats = {
    primary: { peer: a.id, copy: OLD, slot: 1 },
    follower: { peer: b.id, copy: NEW, slot: 2 },
  } as const;
  const roles = {
    ...seats,
    term: 0,
    founder: OLD,
    version: 1,
    epoch: 1,
    cause: 'start',
    isInSync: false,
    witness: null,
    overruled: [],
  } as const;
  a.run({
    type: 'volume.mirror-roles',
    ...REF,
    base: mustFindVolume(a.app(), 'data').mirror?.base ?? '',
    roles,
  });
  const facts = { ...peerFacts(b.id), mirrors: { [REF.volume]: { copy: NEW, ageSeconds } } };
  const holder = { peer: b.id, verdict, facts };
  const present = { peers: [holder as unknown as PeerStatus], now: NOON + 630_000 };
  const owned = { app: a.app(), volume: mustFindVolume(a.app(), 'data') };
  expect(planRecovery(a.view, present, owned, { backup }).tag).toBe(tag);
  expect(takeoverWarnings(a.view, present, owned).join().includes('Backup 1f0c22ab may be up to')).toBe(
    ageSeconds === 720,
  );
  expect(recoveryObstacle(a.view, present, owned, backup) !== null).toBe(tag === 'refused');
});

test('warns of a volume without any copy only if its host is off', () => {
  const [a] = withVolume();
  const owned = { app: a.app(), volume: mustFindVolume(a.app(), 'data') };
  const obstacle = (verdict: PeerStatus['verdict']): string | null =>
    recoveryObstacle(a.view, { peers: [{ peer: a.id, verdict } as PeerStatus], now: NOON }, owned, null);
  expect(obstacle('down')).toContain('no reachable backup');
  expect(obstacle('alive')).toBeNull();
});

test('names a git history and a stack image that may be on a host that is off', () => {
  const [a] = withVolume();
  const slug = { ...slugOf('v1'), source: blobId('history') };
  a.run({ type: 'release.deploy', app: REF.app, slug, description: '' });
  const stack = { name: 'base', arch: 'arm64', blob: blobId('image'), bytes: 1, setAt: NOON };
  const view = { ...a.view, stacks: new Map([['base', stack]]) };
  expect(missingBlobs(view, (id) => id !== slug.id, true)).toEqual([
    'No reachable host has the git history of "blog"',
    'No reachable host has the stack image "base" for arm64',
  ]);
  expect(missingBlobs(view, () => true, false)).toEqual(['No reachable host has the slug of "blog"']);
});

const [SHOP, BLOG] = [4, 5].map((n) => ({
  addon: appId(n) as string as AddonId,
  dump: { id: `dump${n}`, at: NOON },
  stage: 'waiting',
})) as [DatabaseRecovery, DatabaseRecovery];

function recovering() {
  const [a, b] = withVolume();
  const recovery = { files: { id: 'files', at: 1 }, databases: [SHOP, BLOG] };
  b.run({
    type: 'volume.recover',
    ...REF,
    from: { peer: a.id, copy: OLD },
    to: { peer: b.id, copy: NEW },
    recovery,
  });
  const own = { ...REF, by: b.id, copy: NEW };
  b.run({ type: 'volume.ready', ...own });
  return {
    a,
    b,
    own,
    record: (progress: RecoveryProgress) => b.run({ type: 'volume.progress', ...own, progress }),
  };
}

test('a recovered server opens its port after the lock, and each database after its dump', () => {
  const { a, b, record } = recovering();
  const closed = () => [SHOP, BLOG].map(({ addon }) => closedBy(b.view, addon) !== undefined);
  expect(hasOutdatedLogins(b.app())).toBe(true);
  record('locked');
  record({ ...SHOP, stage: 'loaded' });
  expect([hasOutdatedLogins(b.app()), ...closed()]).toEqual([false, true, true]);
  record({ ...SHOP, stage: 'open' });
  expect(closed()).toEqual([false, true]);
  sync(a, b);
  expect(a.app().volumes).toEqual(b.app().volumes);
  record({ ...BLOG, stage: 'open' });
  expect(unfinishedRecoveries(b.view)).toEqual([]);
});

test('a repeat keeps the planned dumps unless the user drops them, and never loads one twice', () => {
  const { b, record } = recovering();
  const loaded = { ...SHOP, stage: 'loaded' } as const;
  record(loaded);
  const work = (backup: string | null) =>
    remainingWork(b.view, closedBy(b.view, SHOP.addon) as Recovering, { backup });
  expect(work(null)).toEqual([loaded, BLOG]);
  for (const backup of ['none', 'files']) expect(work(backup)).toEqual([loaded, { ...BLOG, dump: null }]);
  expect(() => work('other')).toThrow('has already begun');
});

test('a half recovered volume cannot be copied, and restoring other files ends its recovery', () => {
  const { b, own, record } = recovering();
  for (const why of ['backup', 'move'] as const)
    expect(() => b.run({ type: 'volume.hold', ...own, why })).toThrow('recovery is not finished');
  const [held] = b.run({ type: 'volume.hold', ...own, why: 'restore' });
  b.run({ type: 'volume.move', ...own, hold: held!.id, to: { peer: b.id, copy: 'c'.repeat(16) } });
  expect(unfinishedRecoveries(b.view)).toEqual([]);
  expect(() => record(SHOP)).toThrow('were replaced');
});

test('a repeat starts over elsewhere only if the user gives up the new host', () => {
  const { a, b } = recovering();
  const asked = { ...REF, peer: testSigner(7).peer, backup: null };
  expect(recoveringPeer(b.view, asked, () => true)).toBe(b.id);
  for (const replaces of [undefined, a.id])
    expect(() => recoveringPeer(b.view, { ...asked, replaces }, () => false)).toThrow('is not reachable');
  expect(recoveringPeer(b.view, { ...asked, replaces: b.id }, () => false)).toBe(asked.peer);
});

test('a recovery from dumps alone needs only one readable dump', async () => {
  const [bad, good] = ['bad', 'good'].map((id) => ({ run: { id } })) as [StoredBackup, StoredBackup];
  async function* read(dump: StoredBackup): AsyncIterable<Uint8Array> {
    yield Buffer.from('PGDMP');
    if (dump === bad) throw new Error('Truncated');
  }
  await expect(mustReadAnyDump([bad, good], read)).resolves.toBeUndefined();
  await expect(mustReadAnyDump([bad], read)).rejects.toThrow(/Cannot read any backup.*Truncated/);
});
