import { writeFileSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { addDeletedFiles } from '../../../agent/data/backups/cluster/deleted-files.ts';
import { StoreFiles } from '../../../agent/data/backups/wal-history/store-files.ts';
import { StoreKeeper } from '../../../agent/data/backups/wal-history/store-keeper.ts';
import { restoreSnapshot } from '../../../agent/data/backups/restic/restore-snapshot.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

const { signal } = new AbortController();
const backup = { schedule: {}, file: { name: 'repo', restic: { folder: 'data' } } } as never;

/** Skips restic's commands. The test provides the files that they would write. */
function withoutRestic(disk: WatchedDisk) {
  writeFileSync(disk.at('restic'), '#!/bin/sh\necho restic 0.16\n', { mode: 0o755 });
  vi.stubEnv('PATH', `${disk.dir}:${process.env['PATH']}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const scratch = () => ({ path: disk.at('restored'), [Symbol.dispose]() {} });
  return { closing: signal, resticWorkspace: { use() {} }, volumes: { restores: { scratch } } } as never;
}

test('a restored snapshot is synced before it counts', async () => {
  const disk = new WatchedDisk({ 'restored/data/file': '' });
  const parts = withoutRestic(disk);
  expect(
    await disk.steps(() => restoreSnapshot(parts, backup, { into: disk.at('restored'), path: null })),
  ).toEqual([
    'rename restored restored.restic',
    'rename restored.restic/data restored',
    'rm restored.restic',
    'syncfs restored',
  ]);
});

test('files from an earlier backup are synced before they count', async () => {
  const disk = new WatchedDisk({ 'restored/data/file': '', 'live/': '' });
  const parts = withoutRestic(disk);
  expect(await disk.steps(() => addDeletedFiles(parts, backup, 'volume' as never, disk.at('live')))).toEqual([
    'syncfs restored',
    'rename restored/data/file live/file',
    'syncfs live',
  ]);
});

test('WAL is synced, and then its catalogue, before the server may delete it', async () => {
  const disk = new WatchedDisk();
  const head = {
    system: '1',
    major: 15,
    timeline: 1,
    lineage: '',
    position: 100,
    serverAt: 1,
    askedAt: 1,
    answeredAt: 1,
  };
  const source = {
    head: async () => ({ ...head }),
    sizeMiB: async () => 1,
    keep: async (position: number) => disk.note(`release WAL before ${position}`),
    fingerprint: async () => 'same',
    wal: (_: unknown, start: number, end: number) => [Buffer.alloc(end - start)],
    base: () => [Buffer.from('base')],
  };
  const connect = (_app: unknown, _signal: unknown, work: (open: typeof source) => unknown) => work(source);
  const parts = {
    folder: disk.dir,
    closing: signal,
    localPeer: { view: () => ({ apps: new Map() }) },
    engine: { connect },
  } as never;
  const files = new StoreFiles(parts, { id: 'a', key: null, target: { type: 'peer' } } as never);
  const keeper = new StoreKeeper(
    parts,
    'server' as never,
    () => files,
    () => 1,
  );
  const round = () => keeper.round({ days: 7, budgetBytes: 1024 ** 3 });
  expect(await disk.steps(round)).toEqual([
    'mkdir a',
    'sync .',
    'replace a/.kith-backups',
    'release WAL before 0',
    'replace a/kith-history-a-1.base.zst',
    'replace a/kith-history-a-1.0.wal.zst',
    'replace a/kith-history-a-catalogue.json.zst',
  ]);
  head.position = 200;
  expect(await disk.steps(round)).toEqual([
    'release WAL before 0',
    'replace a/kith-history-a-1.1.wal.zst',
    'replace a/kith-history-a-catalogue.json.zst',
    'release WAL before 200',
  ]);
});
