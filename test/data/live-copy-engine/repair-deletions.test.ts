import fs, { closeSync, openSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { expect, onTestFinished, test, vi } from 'vitest';
import { statOf } from '../../../agent/data/lib/volume-files/inodes.ts';
import { applyBatch } from '../../../agent/data/live-copy-engine/files/apply-batch.ts';
import { type Change, ROOT } from '../../../agent/data/live-copy-engine/files/changes.ts';
import { FileIndex } from '../../../agent/data/live-copy-engine/files/file-index.ts';
import { stampOf } from '../../../agent/data/live-copy-engine/files/inodes.ts';
import { MirrorTree } from '../../../agent/data/live-copy-engine/files/mirror-tree.ts';
import { Suspects, WHY } from '../../../agent/data/live-copy-engine/files/suspects.ts';
import { keepUnclear } from '../../../agent/data/live-copy-engine/verification/keep-unclear.ts';
import { WriterSide } from '../../../agent/data/live-copy-engine/verification/writer-side.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

const DIR = '.mirrors/held/a';
const FOLDER = { id: 2, parent: ROOT, name: 'data' };
const NAMES = ['db', 'db-journal', 'db-wal', 'other'];
const DB = 3;
const TMPFS_MAGIC = 0x01021994;

/** A folder with the files `NAMES`, which all say "old". */
function openTree() {
  const disk = new WatchedDisk({ [`${DIR}/files/`]: '', [`${DIR}/stage/`]: '' });
  const parts = new DisposableStack();
  onTestFinished(() => parts.dispose());
  // A real one would wait for the writes of all other programs.
  parts.use(vi.spyOn(MirrorTree.prototype, 'syncFileSystem').mockReturnValue());
  const index = parts.use(new FileIndex(disk.at('index')));
  const links = [FOLDER, ...NAMES.map((name, at) => ({ id: DB + at, parent: FOLDER.id, name }))];
  const changes = links.flatMap((link): Change[] => [
    { tag: 'create', id: link.id, kind: link === FOLDER ? 'folder' : 'file', target: '' },
    { tag: 'link', ...link },
  ]);
  const entries = changes.map((change) => [change, Buffer.of()] as const);
  applyBatch(disk.at(DIR), index, { changes, entries, tokens: ['first', 'first'] });
  const folder = disk.at(`${DIR}/files/data`);
  const writeAll = (text: string) => NAMES.forEach((name) => writeFileSync(`${folder}/${name}`, text));
  writeAll('old');
  const saved = disk.at('.unclear/a/next/data');
  return {
    parts,
    index,
    folder,
    writeAll,
    keep: (change: Change) => keepUnclear(disk.at(DIR), index, [{ ...change, isUnclear: true }], 'next'),
    kept: () => readdirSync(saved).map((name) => `${name}: ${readFileSync(`${saved}/${name}`, 'utf8')}`),
  };
}

test('an unclear write keeps a database with its logs, even if the batch is repeated', () => {
  const { keep, kept, writeAll } = openTree();
  for (const text of ['half written', 'new']) {
    keep({ tag: 'size', id: DB, size: 0 });
    writeAll(text);
  }
  expect(kept()).toEqual(['db: old', 'db-journal: old', 'db-wal: old']);
});

test('an unclear deletion of a folder keeps all its files', () => {
  const { keep, kept, folder } = openTree();
  keep({ tag: 'unlink', ...FOLDER });
  rmSync(folder, { recursive: true });
  expect(kept()).toEqual(NAMES.map((name) => `${name}: old`));
});

function openWriter() {
  const { parts, index, folder, writeAll } = openTree();
  const suspects = parts.use(new Suspects(index, false));
  const handle = parts.adopt(openSync(`${folder}/db`, 'r'), closeSync);
  const node = { ...index.node(DB)!, inode: `${statOf(handle).ino}`, stamp: stampOf(statOf(handle)) };
  suspects.gather();
  return { index, suspects, handle, node, writeAll, side: new WriterSide(folder, index, suspects) };
}

test.for<[string, (writer: ReturnType<typeof openWriter>) => unknown]>([
  ['a write without an event', ({ writeAll }) => writeAll('by the app')],
  ['an event of a write', ({ suspects }) => suspects.addNode(DB, WHY.written)],
  ['a possible write through a mapping', ({ suspects }) => suspects.addNode(DB, WHY.mapped)],
  ['lost events', ({ suspects }) => suspects.addAll()],
  ['its replacement', ({ node }) => (node.inode = '0')],
])("a volume's file is not repaired after %s", ([, change]) => {
  const writer = openWriter();
  const { side, node, handle } = writer;
  const answers = () => [side.visit(node, handle), side.isRecorded(node, handle)];
  expect(answers()).toEqual([true, true]);
  change(writer);
  expect(answers()).toEqual([false, false]);
});

test("a repair does not count as a write, which would send the file's other damage", () => {
  const { side, node, handle, index, suspects, writeAll } = openWriter();
  side.rewrite(node, handle, () => {
    writeAll('repaired');
    suspects.addNode(DB, WHY.written);
  });
  expect(side.isRecorded({ ...node, stamp: index.node(DB)!.stamp }, handle)).toBe(true);
});

test('no readable bytes are repaired on tmpfs, where a write may leave no trace', () => {
  const { side } = openWriter();
  onTestFinished(syncBuiltinESMExports);
  using _ = vi.spyOn(fs, 'statfsSync').mockReturnValue({ type: TMPFS_MAGIC } as never);
  syncBuiltinESMExports();
  expect(side.release({ id: DB, chunk: 0 }, Buffer.of(1))).toBe(false);
});
