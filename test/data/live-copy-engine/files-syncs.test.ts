import { expect, onTestFinished, test, vi } from 'vitest';
import { applyBatch } from '../../../agent/data/live-copy-engine/files/apply-batch.ts';
import { type Change, ROOT } from '../../../agent/data/live-copy-engine/files/changes.ts';
import { timesMappings } from '../../../agent/data/live-copy-engine/files/compare-node.ts';
import { FileIndex } from '../../../agent/data/live-copy-engine/files/file-index.ts';
import { IndexDatabase } from '../../../agent/data/live-copy-engine/files/index-database.ts';
import { MirrorTree } from '../../../agent/data/live-copy-engine/files/mirror-tree.ts';
import { Suspects } from '../../../agent/data/live-copy-engine/files/suspects.ts';
import { Inspector } from '../../../agent/data/live-copy-engine/verification/inspector.ts';
import { keepUnclear } from '../../../agent/data/live-copy-engine/verification/keep-unclear.ts';
import { WriterSide } from '../../../agent/data/live-copy-engine/verification/writer-side.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

const DIR = '.mirrors/held/a/';
const SQLITE_SYNCHRONOUS_NORMAL = 1;
const SQLITE_SYNCHRONOUS_FULL = 2;
const created = (id: number, kind: 'file' | 'symlink' = 'file'): Change[] => [
  { tag: 'create', id, kind, target: kind === 'file' ? '' : 'target' },
  { tag: 'link', id, parent: ROOT, name: `${id}` },
];

/** A mirror with the file "2". Its steps include the syncs that native code makes. */
function openMirror() {
  const disk = new WatchedDisk({ [`${DIR}files/`]: '', [`${DIR}stage/`]: '' });
  const dir = disk.at(DIR);
  const index = new FileIndex(disk.at('index'));
  onTestFinished(() => index[Symbol.dispose]());
  const apply = (changes: Change[], token = 'next') =>
    applyBatch(dir, index, {
      changes,
      entries: changes.map((change) => [change, Buffer.of()] as const),
      tokens: [token, token],
    });
  const steps = async (work: () => unknown) => {
    vi.spyOn(index, 'commit').mockImplementation(() => disk.note('commit the index'));
    using _ = vi.spyOn(MirrorTree.prototype, 'syncFileSystem').mockImplementation(() => disk.note('syncfs'));
    return (await disk.steps(work)).map((step) => step.replaceAll(DIR, ''));
  };
  apply(created(2), 'first');
  return { dir, index, apply, steps };
}

test('each half of a batch is synced before the index moves on', async () => {
  const { apply, steps } = openMirror();
  expect(await steps(() => apply([{ tag: 'size', id: 2, size: 1 }, ...created(3)]))).toEqual([
    'commit the index',
    'write files/2',
    'sync files/2',
    'sync stage',
    'commit the index',
    'link stage/3 files/3',
    'unlink stage/3',
    'sync files',
    'sync files/2',
    'sync files/3',
    'sync stage',
    'commit the index',
  ]);
});

test.for([
  ['a link', created(3, 'symlink')],
  ['many files', Array.from({ length: 70 }, (_, n) => created(n + 3)).flat()],
] as const)('a batch with %s syncs the file system', async ([, changes]) => {
  const { apply, steps } = openMirror();
  expect((await steps(() => apply(changes))).slice(-2)).toEqual(['syncfs', 'commit the index']);
});

test('a sync of the file system reaches the kernel', () => {
  const { dir, index } = openMirror();
  const tree = new MirrorTree(dir, index);
  tree[Symbol.dispose]();
  expect(() => tree.syncFileSystem()).toThrow(/EBADF.*syncfs/);
});

test('the index syncs each commit', () => {
  using database = new IndexDatabase(new WatchedDisk().dir);
  expect(database.all('PRAGMA synchronous')).toEqual([{ synchronous: SQLITE_SYNCHRONOUS_FULL }]);
});

test("a writer's index syncs its log after each commit with changes", async () => {
  const disk = new WatchedDisk();
  using index = new FileIndex(disk.dir, { commitsOften: true });
  const commit = (token: string) =>
    disk.steps(() => {
      index.setFact('token', token);
      index.commit();
    });
  expect(index.all('PRAGMA synchronous')).toEqual([{ synchronous: SQLITE_SYNCHRONOUS_NORMAL }]);
  expect(await commit('a')).toEqual(['sync index.db-wal']);
  expect(await commit('a')).toEqual([]);
  disk.failing = 'index.db-wal';
  await expect(commit('b')).rejects.toThrow('EIO');
});

test('the copy of a file is durable before an unclear change', async () => {
  const { dir, index, steps } = openMirror();
  expect(
    await steps(() => keepUnclear(dir, index, [{ tag: 'size', id: 2, size: 1, isUnclear: true }], 'next')),
  ).toEqual([
    'mkdir .unclear/a/next',
    'copyFile files/2 unclear',
    'syncfs',
    'rename unclear .unclear/a/next/2',
    'syncfs',
  ]);
});

test('a repair durably keeps the old chunk, and syncs the new one before it counts', async () => {
  const { dir, index, steps } = openMirror();
  using suspects = new Suspects(index, false);
  const side = new WriterSide(`${dir}files`, index, suspects);
  using inspector = new Inspector(index, side);
  const spot = { id: 2, chunk: 0 };
  const kept = [
    'mkdir .trash/*-files.mended',
    'write .trash/*-files.mended/2-2@0',
    'sync .trash/*-files.mended/2-2@0',
    'sync .trash/*-files.mended',
    'sync .trash',
  ];
  // Other file systems, such as tmpfs, allow no repair.
  expect(await steps(() => side.release(spot, Buffer.of(1)))).toEqual(timesMappings(dir) ? kept : []);
  index.noteDamage(spot);
  expect(await steps(() => inspector.answer({ do: 'read', spot }))).toEqual([
    'sync files/2',
    'commit the index',
  ]);
});

test('a batch makes an unclear change only after that copy', async () => {
  const { apply, steps } = openMirror();
  const all = await steps(() => apply([{ tag: 'size', id: 2, size: 1, isUnclear: true }]));
  expect(all[all.indexOf('write files/2') - 1]).toBe('syncfs');
});
