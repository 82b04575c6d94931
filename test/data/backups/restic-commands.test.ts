// @module-tag restic
import { execFileSync } from 'node:child_process';
import { globSync } from 'node:fs';
import {
  chmod,
  cp,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rm,
  stat,
  truncate,
  writeFile,
} from 'node:fs/promises';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { addDeletedFiles } from '../../../agent/data/backups/cluster/deleted-files.ts';
import { searchTarget } from '../../../agent/data/backups/cluster/search-target.ts';
import { restoreFiles } from '../../../agent/data/backups/test-restores/restore-files.ts';
import { ResticDamage } from '../../../agent/data/backups/restic/run-restic.ts';
import { filesOf } from '../../../agent/data/backups/copies/unpack-copy.ts';
import type { BackupParts } from '../../../agent/data/backups/parts.ts';
import { openFiles } from '../../../agent/data/backups/restic/open-files.ts';
import { removeUnrecorded } from '../../../agent/data/backups/restic/upkeep.ts';
import { withRestic } from '../../../agent/data/backups/restic/restic.ts';
import { whenUnlocked } from '../../../agent/data/backups/restic/when-unlocked.ts';
import { ResticWorkspace } from '../../../agent/data/backups/restic/workspace.ts';
import { UNPACK_RESERVE_MIB } from '../../../agent/lib/files/keep-room.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { DataSource } from '../../../src/interfaces/backups.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { clusterWithApp, type TestPeer } from '../../ledger/builders.ts';

const ODD_NAME = 'a [1], *$HOME\\';
const dir = await tempDir();
const { signal } = new AbortController();
const target = { type: 'peer', peer: 'self' as PeerId } as const;
const parts = {
  dir,
  closing: signal,
  localPeer: { self: target.peer, peers: () => [] },
  resticWorkspace: new ResticWorkspace(dir.path),
  volumes: { restores: { scratch: tempDir } },
  log: pino({ enabled: false }),
} as unknown as BackupParts;

beforeAll(async () => {
  await mkdir(join(dir.path, 'tree'));
  await writeFile(join(dir.path, 'tree', ODD_NAME), 'hello');
  await writeFile(Buffer.from(join(dir.path, 'tree', 'café'), 'latin1'), 'old');
  for (let n = 0; n < 24; n += 1) await writeFile(join(dir.path, 'tree', `${n}`), 'a'.repeat(2 ** 20));
  await withRestic(parts, { target, name: 'r', passphrase: null }, signal, async (restic) => {
    await restic.run(['init']);
    await restic.run(['backup', './tree'], { cwd: dir.path });
  });
});
afterAll(() => dir[Symbol.asyncDispose]());

async function restore(parent: string, path: string | null): Promise<string> {
  const [sha256] = await readdir(join(dir.path, 'backups/r/snapshots'));
  const file = { name: 'r', sha256, passphrase: null, restic: { folder: 'tree' } };
  const into = await mkdtemp(join(parent, 'into'));
  const source = { kind: 'scheduled', stored: { schedule: { target }, file } } as DataSource;
  await filesOf(parts, source, null, path)(into, () => undefined);
  return into;
}

/** A backup in a copy of the repository. */
async function copied(name: string) {
  const path = join(dir.path, 'backups', name);
  await cp(join(dir.path, 'backups/r'), path, { recursive: true });
  const [sha256] = await readdir(join(path, 'snapshots'));
  const file = { name, sha256, passphrase: null, restic: { folder: 'tree' } };
  const backup = { schedule: { target, subject: { type: 'volume' } }, run: { id: name }, file } as never;
  return { path, backup, into: await mkdtemp(join(dir.path, 'into')) };
}

test.each(['snapshots', 'index'])(
  'every reader fails on a repository that has lost its %s',
  async (folder) => {
    const { path, backup, into } = await copied(folder);
    await rm(join(path, folder), { recursive: true });
    const uncached = { ...parts, resticWorkspace: new ResticWorkspace(path) };
    for (const read of [
      () =>
        filesOf(uncached, { kind: 'scheduled', stored: backup } as never, null, '0')(into, () => undefined),
      () => addDeletedFiles(uncached, backup, 'volume' as never, into),
      () =>
        restoreFiles(uncached, { backup, volume: null } as never, {
          scratch: into,
          bytes: 1,
          budgetBytes: 1,
          signal,
        }),
    ])
      await expect(read()).rejects.toBeInstanceOf(ResticDamage);
  },
);

test('a damaged lock does not prevent a restore', async () => {
  const { path, backup, into } = await copied('locked');
  await writeFile(join(path, 'locks', 'd'.repeat(64)), 'damaged'.repeat(20));
  await filesOf(parts, { kind: 'scheduled', stored: backup } as never, null, '0')(into, () => undefined);
  expect(await readdir(into)).toEqual(['0']);
});

test('a restore of the cluster does not pass over a damaged snapshot', async () => {
  const name = 'kith-volume-data-of-notes-3fa91c.restic';
  await writeFile(join((await copied(name)).path, 'snapshots', 'd'.repeat(64)), 'damaged'.repeat(20));
  const [ledger] = clusterWithApp(1) as [TestPeer];
  const app = { ...ledger.app(), name: 'notes', volumes: new Map([['data', { name: 'data' }]]) };
  const view = { ...ledger.view, apps: new Map([[app.id, app]]) } as never;
  const opening = {
    ...parts,
    localPeer: { self: target.peer, peers: () => [], open: () => 'kith' },
  } as never;
  const notes: string[] = [];
  const search = (needsAll: boolean) =>
    searchTarget(
      opening,
      view,
      { target, sizes: new Map([[name, 0]]) },
      { given: '' as never, needsAll },
      notes,
    );
  await expect(search(true)).rejects.toThrow('snapshot dddddddd is damaged');
  expect(await search(false)).toHaveLength(1);
  expect(notes).toEqual([expect.stringContaining('is damaged')]);
});

test('a deleted file comes back although its name is not UTF-8', async () => {
  const { backup, into } = await copied('intact');
  await addDeletedFiles(parts, backup, 'volume' as never, into);
  expect(await readdir(into, 'latin1')).toContain('café');
});

test('a restore that makes progress has no time limit', async () => {
  using _ = vi
    .spyOn(AbortSignal, 'timeout')
    .mockImplementation((ms) => (ms > 3_600_000 ? AbortSignal.abort() : signal));
  expect(await readdir(await restore(dir.path, '0'))).toEqual(['0']);
});

test('restic works after a crash has cut off the files in its cache', async () => {
  const cached = globSync(`${parts.resticWorkspace.cache}/*/{index,data,snapshots}/*/*`);
  expect(cached).not.toEqual([]);
  for (const path of cached) {
    await chmod(path, 0o600);
    await truncate(path, (await stat(path)).size >> 1);
  }
  expect(await readFile(join(await restore(dir.path, ODD_NAME), ODD_NAME), 'utf8')).toBe('hello');
});

test('a restore leaves the reserve free, however little it fetches', { tags: ['root'] }, async () => {
  const disk = await mkdtemp(join(dir.path, 'disk'));
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${UNPACK_RESERVE_MIB + 4}m`, 'tmpfs', disk]);
  try {
    await expect(restore(disk, null)).rejects.toMatchObject({ code: 'disk_full' });
  } finally {
    execFileSync('umount', ['--lazy', disk]);
  }
});

test('a backup fails if its repository vanishes, and one in a new repository waits for a prune', async () => {
  await withRestic(parts, { target, name: 'gone', passphrase: null }, signal, async (restic) => {
    const backup = ['backup', join(dir.path, 'tree', '0')];
    const vanish = async (file: string): Promise<void> => {
      if (file.startsWith('index/')) await rm(join(dir.path, 'backups/gone'), { recursive: true });
    };
    await restic.run(['init']);
    await expect(restic.run(backup, { beforeWrite: vanish })).rejects.toThrow('vanished');
    await restic.run(['init']);
    await restic.run(['backup', join(dir.path, 'tree', ODD_NAME)]);
    for (const { name } of await restic.files.list('snapshots'))
      await restic.files.remove(`snapshots/${name}`);
    // With data to keep and data to delete, the prune must write an index.
    await restic.run(backup);
    const [locked, refused] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const prune = restic.run(['prune'], {
      async beforeWrite(file) {
        if (!file.startsWith('index/')) return;
        locked.resolve();
        await refused.promise;
      },
    });
    await Promise.race([locked.promise, prune]);
    const attempt = vi.fn<() => Promise<void>>(() => restic.run(backup).finally(refused.resolve));
    await Promise.all([whenUnlocked(restic.files, signal, attempt), prune]);
    expect(attempt).toHaveBeenCalledTimes(2);
    expect(await restic.files.list('snapshots')).toHaveLength(2);
  });
});

test('removes a snapshot only if this host wrote it and never recorded it', async () => {
  const [recorded, foreign, unrecorded] = ['a'.repeat(64), 'b'.repeat(64), 'c'.repeat(64)];
  const folder = join(dir.path, 'backups/shared/snapshots');
  await mkdir(folder, { recursive: true });
  for (const id of [recorded, foreign, unrecorded]) await writeFile(join(folder, id), '');
  for (const id of [recorded, unrecorded]) await parts.resticWorkspace.note('shared', `snapshots/${id}`);
  const view = () => ({ backups: { runs: [{ file: { name: 'shared', sha256: recorded, restic: {} } }] } });
  const files = openFiles(parts, { target, name: 'shared', passphrase: null }, signal);
  const remove = () =>
    removeUnrecorded({ ...parts, localPeer: { view } } as unknown as BackupParts, 'shared', files);
  using _ = parts.resticWorkspace.claim('shared');
  // Another backup may be about to record it.
  const other = parts.resticWorkspace.claim('shared');
  await remove();
  expect(await readdir(folder)).toHaveLength(3);
  other[Symbol.dispose]();
  await remove();
  expect((await readdir(folder)).toSorted()).toEqual([recorded, foreign]);
});
