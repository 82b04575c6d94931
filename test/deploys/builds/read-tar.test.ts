import { execFileSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { readTar } from '../../../src/deploys/builds/read-tar.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { tarOf, type RawEntry } from './tar-of.ts';

const FILE = { path: 'a', body: 'one' };
const record = (type: string, body: string): RawEntry => ({ path: 'record', type, body });

async function list(...chunks: readonly Buffer[]): Promise<string[]> {
  return Array.fromAsync(readTar(Readable.from(chunks)), async ({ type, path, content }) =>
    `${type} ${path} ${await text(content)}`.trim(),
  );
}

test.each<[string, readonly RawEntry[], readonly string[]]>([
  ['a hard link that states a size', [{ path: 'b', type: '1', link: 'a', bytes: 3 }], ['hardlink b']],
  ['a symbolic link that states a size', [{ path: 'b', type: '2', link: 'a', bytes: 1 }], ['symlink b']],
  ['a folder that states a size', [{ path: 'b', type: '5', bytes: 4096 }], ['folder b']],
  ['a folder marked only by its slash', [{ path: 'b/' }], ['folder b/']],
  ['a long file name whose short form ends in a slash', [record('L', 'b/c'), { path: 'b/' }], ['file b/c']],
  ['a contiguous file', [{ path: 'b', type: '7' }], ['file b']],
  ['an unknown type', [{ path: 'b', type: 'S' }], ['other b']],
  ['an empty pax record', [record('x', ''), FILE], ['file a one']],
  ['a size in a pax record', [record('x', '9 size=3\n'), { ...FILE, bytes: 0 }], ['file a one']],
  ['a path in a global pax record', [record('g', '9 path=b\n'), record('x', '8 uid=1\n')], []],
])('reads an archive with %s', async (_, entries, expected) => {
  expect(await list(tarOf([...entries, FILE]))).toEqual([...expected, 'file a one']);
});

test('reads the v7 format', async () => {
  await using dir = await tempDir();
  await writeFile(join(dir.path, 'a'), 'one');
  expect(await list(execFileSync('tar', ['--format=v7', '-C', dir.path, '-cf', '-', 'a']))).toEqual([
    'file a one',
  ]);
});

test('ignores everything after the end marker', async () => {
  expect(await list(tarOf([FILE]), tarOf([{ path: 'b' }]), Buffer.from('junk'))).toEqual(['file a one']);
});

test('accepts an archive without final padding or end marker', async () => {
  expect(await list(tarOf([FILE]).subarray(0, 515))).toEqual(['file a one']);
});

test.each([
  ['it is empty', Buffer.alloc(0)],
  ['it is truncated', tarOf([FILE]).subarray(0, 514)],
  ['a header is invalid', tarOf([FILE]).fill('b', 0, 1)],
  ['a header contains an invalid number', tarOf([record('x', `29 size=${'9'.repeat(20)}\n`), FILE])],
  ['a pax record is invalid', tarOf([record('x', '99 path=b\n'), FILE])],
  ['a file name is too long', tarOf([record('L', 'n'.repeat(65_537)), FILE])],
])('rejects an archive when %s', async (reason, archive) => {
  await expect(list(archive)).rejects.toMatchObject({
    code: 'bad_request',
    message: `Cannot read the source archive: ${reason}`,
  });
});
