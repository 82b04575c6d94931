import { hash } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { newestOfEachCluster } from '../../../src/data/backups/backup-names.ts';
import { foundClusterBackup } from '../../../src/data/backups/found-cluster.ts';
import { type RestorePlan, planRestore } from '../../../src/data/backups/plan-restore.ts';
import { restoredLedger } from '../../../src/data/backups/restored-ledger.ts';
import type { FoundBackup } from '../../../src/data/backups/inherit-target.ts';
import type { BlobId, VolumeId } from '../../../src/ids.ts';
import { dutiesIn } from '../../../src/ledger/areas.ts';
import type { Snapshot } from '../../../src/ledger/backups/backup-types.ts';
import { storedBackups } from '../../../src/ledger/backups/stored-backups.ts';
import { DEFAULT_HISTORY } from '../../../src/ledger/wal-history/history-types.ts';
import { emptyLedger, withStoredOps } from '../../../src/ledger/ledger.ts';
import { nextStanding } from '../../../src/ledger/settings/standing.ts';
import { appId, clusterWithApp, NOON, testEpoch, testSigner, type TestPeer } from '../../ledger/builders.ts';

const app = appId(1);
const VOLUMES = { files: appId(2) as string as VolumeId, rows: appId(3) as string as VolumeId };
const COPY = 'a'.repeat(16);

function gallery(): TestPeer {
  const [peer] = clusterWithApp(1);
  if (peer === undefined) throw new Error('No peer');
  for (const [name, volume] of Object.entries(VOLUMES)) {
    peer.run({ type: 'volume.create', app, volume, name, place: { peer: peer.id, copy: COPY } });
    peer.run({ type: 'volume.ready', app, volume, by: peer.id, copy: COPY });
  }
  peer.run({
    type: 'volume.mount',
    app,
    volume: VOLUMES.rows,
    mount: { process: 'web', path: '/var/lib/mysql' },
  });
  return peer;
}

function backup(volume: string | null, at: number): FoundBackup {
  const name = `kith-${volume}-${at}`;
  const file = { name, sha256: hash('sha256', name) as BlobId, bytes: 1, passphrase: null };
  return { subject: volume === null ? { type: 'cluster' } : { type: 'volume', app, name: volume }, at, file };
}

function restore(
  all: readonly FoundBackup[],
  wantsNewest = true,
  unusable: readonly string[] = [],
): RestorePlan {
  const [peer, heir] = [gallery(), testSigner(7)];
  const saved = withStoredOps(emptyLedger(), peer.ops, NOON);
  const common = {
    former: peer.signer,
    heir,
    name: 'new',
    epoch: testEpoch('1'),
    dataKey: COPY,
    copies: new Map(),
    wall: NOON,
  };
  const target = { type: 'directory', peer: heir.peer, path: '/mnt' } as const;
  const { view } = restoredLedger(saved, { ...common, found: { target, names: new Set(), backups: all } });
  const backups = storedBackups(view);
  const own = backups.at(-1);
  if (own === undefined) throw new Error('No backups');
  const inline = new Map(Object.values(VOLUMES).map((id) => [id, COPY]));
  return planRestore({
    view,
    backups,
    own,
    inline,
    servers: new Map(),
    history: [],
    wantsNewest,
    unusable: new Set(unusable),
  });
}

test('takes no rows from just before a snapshot whose instant is unknown', () => {
  const rowsAt = (instant: { treeAt?: number }): number | undefined => {
    const plain = backup('files', 60_000);
    const files = { ...plain, file: { ...plain.file, restic: { folder: 'a', sentBytes: 0, ...instant } } };
    return restore([backup(null, 1), backup('rows', 30_000), backup('rows', 59_000), files]).volumes[1]?.files
      ?.run.at;
  };
  expect([rowsAt({}), rowsAt({ treeAt: 60_000 })]).toEqual([30_000, 59_000]);
});

test('adds a partial snapshot to the files, and never takes it for the volume', () => {
  const idAt = (at: number): BlobId => hash('sha256', `${at}`) as BlobId;
  const snapshot = (volume: VolumeId, at: number): Snapshot => {
    const restic = { folder: 'a', sentBytes: 0, treeAt: at };
    return { id: idAt(at), volume, peer: testSigner(7).peer, at, bytes: 1, restic };
  };
  const list = [snapshot(VOLUMES.files, 4), snapshot(VOLUMES.rows, 2), snapshot(VOLUMES.files, 1)];
  const snapshots = { repository: 'kith-a', list, between: [snapshot(VOLUMES.files, 3)] };
  const whole = { ...backup(null, 3), file: { ...backup(null, 3).file, snapshots } };
  const readWithout = (...times: number[]): unknown => {
    const unusable = times.map((at) => `${VOLUMES.files} ${idAt(at)}`);
    return restore([whole], true, unusable)
      .volumes.filter(({ volume }) => volume.id === VOLUMES.files)
      .flatMap(({ files, earlier }) => [files, ...earlier].map((each) => each?.run.at));
  };
  expect([readWithout(), readWithout(3), readWithout(4), readWithout(4, 1)]).toEqual([
    [4, 3, 1],
    [4, 1],
    [1],
    [],
  ]);
});

test('restores the newest files, and the newest rows that two readings of the files enclose', () => {
  const times = fc.uniqueArray(fc.integer({ min: 2, max: 20 }), { maxLength: 4 });
  const law = fc.property(times, times, (fileTimes, rowTimes) => {
    const all = [
      backup(null, 1),
      ...fileTimes.map((at) => backup('files', at)),
      ...rowTimes.map((at) => backup('rows', at)),
    ];
    const [files, rows] = restore(all).volumes;
    const filesAt = Math.max(1, ...fileTimes);
    const rowsAt = Math.max(1, ...rowTimes.filter((at) => at <= filesAt));
    expect([files?.files?.run.at, rows?.files?.run.at, rows?.earlier]).toEqual([filesAt, rowsAt, []]);
    const read = [filesAt, ...(files?.earlier.map(({ run }) => run.at) ?? [])];
    expect(read).toContain(Math.max(1, ...fileTimes.filter((at) => at <= rowsAt)));
    expect(read).toContain(Math.min(...[1, ...fileTimes].filter((at) => at >= rowsAt)));
  });
  fc.assert(law, { seed: 41, numRuns: 40 });
});

test.each([true, false])('warns that newer rows may name missing files (newest data: %s)', (wantsNewest) => {
  expect(restore([backup(null, 1), backup('rows', 9)], wantsNewest).notes).toEqual([
    expect.stringContaining('may name missing files'),
  ]);
});

test('a found backup of the cluster is partial if it lacks a volume, unless its schedule leaves that out', () => {
  const peer = gallery();
  const contents = { inline: new Map([[VOLUMES.files, COPY]]), hasBlob: () => true };
  const found = (): FoundBackup => foundClusterBackup(peer.view, 1, backup(null, 1).file, contents);
  expect(restore([found()]).volumes[0]?.files?.run).toMatchObject({
    error: 'The backup lacks the volume "rows" of "blog"',
    file: { gaps: 1 },
  });
  peer.run({
    type: 'backup.schedule',
    schedule: {
      id: 'abcd1234',
      subject: { type: 'cluster' },
      target: { type: 'peer', peer: peer.id },
      cron: '@daily',
      zone: 'UTC',
      keep: 1,
      passphrase: null,
      without: [{ app, name: 'rows' }],
      isEnded: false,
    },
  });
  expect(found()).toMatchObject({ error: null, file: { without: [VOLUMES.rows] } });
});

test('finds the newest archive of each cluster among other files', () => {
  const [newest, other] = [
    'kith-cluster-ash-20261203T030000Z-000000.tar.age',
    'kith-cluster-pi-20261202T030000Z-000000.tar.age',
  ];
  const rest = [
    'kith-cluster-ash-20261201T030000Z-ffffff.tar.age',
    `${newest}.kith-partial`,
    'kith-the-cluster-000000.restic',
  ];
  expect(newestOfEachCluster([...rest, other, newest])).toEqual([newest, other]);
});

test('a rehearsal holds duties back until it becomes the real cluster', () => {
  const peer = gallery();
  peer.run({ type: 'history.set', app, wish: DEFAULT_HISTORY });
  peer.run({ type: 'cluster.standing', standing: 'rehearsal' });
  expect(dutiesIn(peer.view)).toEqual([]);
  peer.run({ type: 'cluster.standing', standing: 'real' });
  expect(dutiesIn(peer.view)).toMatchObject([{ kind: 'history' }]);
});

test('neither a stray survivor nor a late return displaces a restored cluster', () => {
  expect(nextStanding(1, 3, 0)).toBe('provisional');
  expect(nextStanding(1, 2, 0)).toBe('rehearsal');
  expect(nextStanding(3, 3, 8 * 24 * 3_600_000)).toBe('real');
});
