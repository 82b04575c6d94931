import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { unpackArchive } from '../../../agent/data/lib/volume-tar.ts';
import { swapEntries } from '../../../agent/data/volumes/swap-entries.ts';
import { volumePathShape } from '../../../src/api/endpoints/backups.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const FORMATS = { tar: (tar: Buffer): Buffer => tar, gzip: gzipSync, zstd: zstdCompressSync };

/** Unpacks a small tar after `change`, and returns the names. `failure` is thrown after the last byte. */
async function unpacked(
  change: (tar: Buffer) => Buffer,
  path: string | null = null,
  failure?: Error,
): Promise<readonly string[]> {
  await using dir = await tempDir();
  const tar = execFileSync('sh', ['-c', `touch -- ab 'a*' '-a\\b' && tar -c --no-unquote -- *`], {
    cwd: dir.path,
  });
  const into = join(dir.path, 'into');
  mkdirSync(into);
  async function* source(): AsyncGenerator<Buffer> {
    yield change(tar).subarray(0, 1);
    yield change(tar).subarray(1);
    if (failure !== undefined) throw failure;
  }
  await unpackArchive(source(), into, () => {}, path);
  return readdirSync(into).toSorted();
}

test.each(Object.entries(FORMATS))('unpacks %s, unless the source fails at its end', async (_name, pack) => {
  expect(await unpacked(pack)).toEqual(['-a\\b', 'a*', 'ab']);
  await expect(unpacked(pack, null, new Error('bad checksum'))).rejects.toThrow('bad checksum');
});

test.each<[string, (tar: Buffer) => Buffer]>([
  ['an empty file', () => Buffer.alloc(0)],
  ['text', () => Buffer.from('hello, world')],
  ['a tar that ends between two entries', (tar) => tar.subarray(0, 1_024)],
  ['a gzip file without its checksum', (tar) => gzipSync(tar).subarray(0, -8)],
])('rejects %s, and names the formats', async (_name, change) => {
  await expect(unpacked(change)).rejects.toMatchObject({ hint: expect.stringContaining('.tar.gz') });
});

test('takes a path literally', async () => {
  for (const path of ['a*', '-a\\b']) expect(await unpacked(gzipSync, path)).toEqual([path]);
  await expect(unpacked(gzipSync, 'a?')).rejects.toMatchObject({ code: 'not_found' });
});

test('a path stays below the root', () => {
  expect(volumePathShape.parse('/./a//b/')).toBe('a/b');
  for (const path of ['', '/', '.', 'a/../..', 'a\0'])
    expect(volumePathShape.safeParse(path).success).toBe(false);
});

test('replaces a link itself, and never writes through one', async () => {
  await using dir = await tempDir();
  const script =
    'mkdir -p staged/a live outside; echo new >staged/a/f; echo other >outside/f; ln -s ../outside live/a';
  execFileSync('sh', ['-c', script], { cwd: dir.path });
  const at = (path: string): string => join(dir.path, path);
  const trees = { staged: at('staged'), live: at('live'), trash: at('trash') };
  await expect(swapEntries(trees, ['a/f'])).rejects.toThrow('"a" is now a link');
  await swapEntries(trees, ['a']);
  expect(['live/a/f', 'outside/f'].map((path) => readFileSync(at(path), 'utf8'))).toEqual([
    'new\n',
    'other\n',
  ]);
  expect(readdirSync(trees.trash)).toEqual(['a']);
});
