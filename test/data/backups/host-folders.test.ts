import * as fs from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { addFiles, feedFile } from '../../../agent/data/backups/host-folders/add-files.ts';
import { BatchPlanner, type SavedEntry } from '../../../src/data/backups/folder-batches.ts';
import { expiredOfSchedule } from '../../../src/data/backups/retention.ts';
import type { BackupSchedule, FolderSnapshot } from '../../../src/ledger/backups/backup-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import { writeFiles } from '../../deploys/compose/folder.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

async function folders(saved: Record<string, string>, present: Record<string, string>) {
  const dir = await tempDir();
  const [staged, root] = [join(dir.path, 'staged'), join(dir.path, 'root')];
  for (const path of [staged, root]) fs.mkdirSync(path);
  writeFiles(staged, saved);
  writeFiles(root, present);
  const read = (path: string) => fs.readFileSync(join(root, path), 'utf8');
  return { ...dir, read, root, order: { staged, root, overwrite: null } };
}

test('a restore replaces only the named path, and deletes nothing', async () => {
  await using dir = await folders(
    { 'may/a': 'saved', 'may2/a': 'saved', 'may2/b': 'saved' },
    { 'may/a': 'edited', 'may/new': 'new', 'may2/a': 'edited' },
  );
  expect(await addFiles({ ...dir.order, overwrite: 'may' })).toMatchObject({
    added: 1,
    replaced: 1,
    bytes: 10,
  });
  expect(['may/a', 'may/new', 'may2/a', 'may2/b'].map(dir.read)).toEqual(['saved', 'new', 'edited', 'saved']);
});

test('a restore writes through no link, even where it may overwrite', async () => {
  await using dir = await folders({ 'top/album/a': 'saved', 'top/b': 'saved' }, { 'top/kept': '' });
  writeFiles(dir.path, { 'outside/b': 'outside' });
  fs.symlinkSync(join(dir.path, 'outside'), join(dir.root, 'top/album'));
  fs.symlinkSync(join(dir.path, 'outside/b'), join(dir.root, 'top/b'));
  expect(await addFiles({ ...dir.order, overwrite: 'top' })).toMatchObject({ firstBlocked: 'top/album' });
  expect(fs.readdirSync(join(dir.path, 'outside'))).toEqual(['b']);
  expect([dir.read('../outside/b'), dir.read('top/b')]).toEqual(['outside', 'saved']);
});

test('a transfer that breaks leaves no half file, and the old one stays', async () => {
  await using dir = await folders({ film: '' }, { film: 'old' });
  const send = async (last: 'end' | 'abort') => {
    const adding = addFiles({ ...dir.order, overwrite: 'film', feed: 'key' }).catch(String);
    await feedFile('key', Buffer.alloc(1024 ** 2, 'x'));
    expect(dir.read('film')).toBe('old');
    await feedFile('key', last);
    return adding;
  };
  expect(await send('abort')).toContain('interrupted');
  expect([fs.readdirSync(dir.root), dir.read('film')]).toEqual([['film'], 'old']);
  expect(await send('end')).toMatchObject({ replaced: 1, bytes: 1024 ** 2 });
});

test('batches name each wanted file once, no other file, and keep to their size', () => {
  const folder = fc.array(fc.constantFrom('a', 'ab', 'c'), { maxLength: 3 });
  const file = fc.record({ folder, bytes: fc.nat(12), isWanted: fc.boolean() });
  fc.assert(
    fc.property(fc.array(file, { maxLength: 30 }), (all) => {
      const files = all
        .map((each, at) => ({ ...each, path: [...each.folder, `${at}.jpg`].join('/') }))
        .sort((a, b) => (a.path < b.path ? -1 : 1));
      const [planner, seen] = [new BatchPlanner(10), new Set<string>()];
      for (const { path, bytes, isWanted, folder: names } of files) {
        const above = names.map((_, at): SavedEntry => ({
          path: names.slice(0, at + 1).join('/'),
          isFolder: true,
          bytes: 0,
        }));
        for (const each of above) if (!seen.has(each.path) && seen.add(each.path)) planner.add(each, false);
        planner.add({ path, bytes, isFolder: false }, isWanted);
      }
      const named = planner.finish().flatMap(({ paths, bytes }) => {
        const some = files.filter(({ path }) =>
          paths.some((each) => each === '' || `${path}/`.startsWith(`${each}/`)),
        );
        expect(bytes).toBe(some.reduce((sum, each) => sum + each.bytes, 0));
        if (bytes > 10) expect(paths).toEqual([some[0]?.path]);
        return some;
      });
      expect(named).toEqual(files.filter(({ isWanted }) => isWanted));
    }),
  );
});

test('retention spares the last whole backup of a folder, until its backups are turned off', () => {
  const schedule = {
    id: 's',
    keep: 1,
    subject: { type: 'cluster' },
    target: { type: 'peer' },
  } as BackupSchedule;
  const newestFirst: (Partial<FolderSnapshot> | null)[] = [null, { isShrunk: true }, { unread: 3 }, {}, {}];
  const runs = newestFirst.map((folder, at) => ({
    schedule: 's',
    serial: 5 - at,
    error: at === 0 ? null : 'A host was off',
    file: { snapshots: { folders: folder === null ? [] : [{ name: 'photos', ...folder }] } },
  }));
  const expired = (chosen: string[]) =>
    expiredOfSchedule(
      {
        apps: new Map(),
        backups: { runs },
        backedUpFolders: new Map(chosen.map((name) => [name, 'op'])),
      } as unknown as View,
      schedule,
    ).map(({ serial }) => serial);
  expect(expired(['photos'])).toEqual([4, 1]);
  expect(expired([])).toEqual([4, 3, 2, 1]);
});
