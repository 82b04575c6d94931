import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type ListedEntry, type Piece, RestorePieces } from '../../../src/data/backups/restore-pieces.ts';

const MIB = 1024 ** 2;
const name = fc.string({ unit: fc.constantFrom('a', 'b', '😀', '😁', '\uFFFD'), minLength: 1, maxLength: 3 });
const file = fc.record({ folders: fc.array(name, { maxLength: 2 }), name, inode: fc.nat(30) });

/** Files with one inode are hard links. */
function listing(
  files: readonly { folders: string[]; name: string; inode: number }[],
): readonly ListedEntry[] {
  const entries = new Map<string, ListedEntry>();
  for (const { folders, name: last, inode } of files) {
    const paths = [...folders, `${last}.jpg`].map((_, at, all) => all.slice(0, at + 1).join('/'));
    for (const path of paths) {
      const isFile = path === paths.at(-1);
      entries.set(path, {
        path,
        type: isFile ? 'file' : 'dir',
        size: isFile ? (inode + 1) * MIB : 0,
        mtime: '',
        ctime: '',
      });
    }
  }
  const key = ({ path }: ListedEntry): Buffer => Buffer.from(path.replaceAll('/', '\0'));
  return [...entries.values()].sort((a, b) => Buffer.compare(key(a), key(b)));
}

function piecesOf(entries: readonly ListedEntry[], storedBytes: number): readonly Piece[] {
  const planner = new RestorePieces(storedBytes);
  for (const entry of entries) planner.add(entry);
  return planner.finish();
}

function selecting(pieces: readonly Piece[], path: string): readonly Piece[] {
  return pieces.flatMap((piece) =>
    piece.selections
      .filter((each) => `${path}/`.startsWith(`${each.folder}${each.name}${each.isPrefix ? '' : '/'}`))
      .map(() => piece),
  );
}

test('each file is in one piece, together with its other names', () => {
  fc.assert(
    fc.property(fc.array(file, { maxLength: 40, size: 'max' }), (made) => {
      const entries = listing(made);
      const inodes = Map.groupBy(
        entries.filter(({ type }) => type === 'file'),
        ({ size }) => size,
      );
      const pieces = piecesOf(
        entries,
        inodes.keys().reduce((sum, size) => sum + size, 0),
      );
      for (const names of inodes.values()) {
        const found = names.map(({ path }) => selecting(pieces, path));
        expect(found.map(({ length }) => length)).toEqual(names.map(() => 1));
        expect(new Set(found.flat()).size).toBe(1);
      }
    }),
  );
});

test('divides a large folder with few patterns, even if its files have the same size and times', () => {
  const entries = Array.from({ length: 20_000 }, (_, n) => ({
    path: `IMG_${10_000 + n}.jpg`,
    type: 'file',
    size: MIB,
    mtime: '',
    ctime: '',
  }));
  const pieces = piecesOf(entries, entries.length * MIB);
  expect(Math.max(...pieces.map(({ bytes }) => bytes))).toBeLessThan(200 * MIB);
  expect(pieces.flatMap(({ selections }) => selections).length).toBeLessThanOrEqual(2_000);
});
