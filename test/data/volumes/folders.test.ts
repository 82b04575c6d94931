import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { unpackVolume, storeTar, volumeTar } from '../../../agent/data/volumes/volume-archive.ts';
import { VolumeFolders } from '../../../agent/data/volumes/volume-folders.ts';
import type { VolumeId } from '../../../src/ids.ts';
import { FileBlobs } from '../../api/file-blobs.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { PlatformError } from '../../../src/errors.ts';
import { readdir } from 'node:fs/promises';

const VOLUME = '11111111-2222-4333-8444-555555555555' as VolumeId;
const [C1, C2] = ['00000000000000c1', '00000000000000c2'] as const;
const isRoot = process.getuid?.() === 0;

test('an archive preserves owners, modes, links, empty folders and sparse files', async () => {
  await using dir = await tempDir('kith-volumes-');
  const [from, to] = [join(dir.path, 'from'), join(dir.path, 'to')];
  for (const each of [from, to, join(from, 'empty'), join(dir.path, 'blobs')]) mkdirSync(each);
  chmodSync(from, 0o750);
  writeFileSync(join(from, 'count'), '42');
  chmodSync(join(from, 'count'), 0o640);
  symlinkSync('count', join(from, 'link'));
  execFileSync('truncate', ['-s', '64M', join(from, 'sparse')]);
  if (isRoot) execFileSync('chown', ['1900000123:1900000123', join(from, 'count')]);
  const blobs = new FileBlobs(join(dir.path, 'blobs'));
  const { id, bytes } = await storeTar(volumeTar(from), blobs, () => {});
  await unpackVolume(blobs.path(id), to, () => {});
  expect(bytes).toBeLessThan(1024 ** 2);
  expect(readFileSync(join(to, 'link'), 'utf8')).toBe('42');
  expect(statSync(join(to, 'count')).mode & 0o777).toBe(0o640);
  expect(statSync(join(to, 'count')).uid).toBe(isRoot ? 1_900_000_123 : process.getuid?.());
  expect(statSync(join(to, 'empty')).isDirectory()).toBe(true);
  expect(statSync(join(to, 'sparse')).size).toBe(64 * 1024 ** 2);
  expect(statSync(join(to, 'sparse')).blocks).toBeLessThan(1_000);
  expect(statSync(to).mode & 0o777).toBe(0o750);
});

test('rejects an invalid archive with a clear error and leaves no copy', async () => {
  await using dir = await tempDir('kith-volumes-');
  const folders = await VolumeFolders.open(join(dir.path, 'volumes'));
  const file = join(dir.path, 'photo.jpg');
  writeFileSync(file, 'not at all');
  await expect(folders.receive(VOLUME, C1, (at) => unpackVolume(file, at, () => {}))).rejects.toThrow(
    'Cannot unpack the volume archive',
  );
  expect(folders.held()).toEqual([]);
  expect(readdirSync(join(dir.path, 'volumes', '.partial'))).toEqual([]);
});

test('unpacking removes device files and setuid bits', { tags: ['root'] }, async () => {
  await using dir = await tempDir('kith-volumes-');
  const [from, to, store] = ['from', 'to', 'blobs'].map((name) => join(dir.path, name)) as [
    string,
    string,
    string,
  ];
  for (const each of [from, to, store]) mkdirSync(each);
  execFileSync('mknod', [join(from, 'null'), 'c', '1', '3']);
  writeFileSync(join(from, 'su'), '');
  execFileSync('chmod', ['4755', join(from, 'su')]);
  const blobs = new FileBlobs(store);
  const { id } = await storeTar(volumeTar(from), blobs, () => {});
  await unpackVolume(blobs.path(id), to, () => {});
  expect(existsSync(join(to, 'null'))).toBe(false);
  expect(statSync(join(to, 'su')).mode & 0o7777).toBe(0o755);
});

test('copies keep their state across a restart, and partial copies are removed', async () => {
  await using dir = await tempDir('kith-volumes-');
  const root = join(dir.path, 'volumes');
  const first = await VolumeFolders.open(root);
  await first.take(VOLUME, C1, true);
  await first.receive(VOLUME, C2, async (at) => writeFileSync(join(at, 'x'), 'new'));
  mkdirSync(join(root, '.partial', `${VOLUME}.00000000000000c3`));
  const second = await VolumeFolders.open(root);
  expect(second.held().toSorted((a, b) => (a.copy < b.copy ? -1 : 1))).toEqual([
    { volume: VOLUME, copy: C1, state: 'live' },
    { volume: VOLUME, copy: C2, state: 'arrived' },
  ]);
  await second.take(VOLUME, C2, false);
  expect(readFileSync(join(second.path(VOLUME, C2), 'x'), 'utf8')).toBe('new');
  await expect(second.take(VOLUME, '00000000000000c3', false)).rejects.toThrow();
});

test('discarded copies stay in the trash for a week', async () => {
  await using dir = await tempDir('kith-volumes-');
  const root = join(dir.path, 'volumes');
  const folders = await VolumeFolders.open(root);
  await folders.take(VOLUME, C1, true);
  await folders.discard(VOLUME, C1);
  expect(existsSync(folders.path(VOLUME, C1))).toBe(false);
  const day = 24 * 3_600_000;
  for (const now of [0, 6 * day]) await folders.sweep(now);
  expect(readdirSync(join(root, '.trash'))).toHaveLength(1);
  const restarted = await VolumeFolders.open(root);
  for (const now of [0, day]) await restarted.sweep(now);
  expect(readdirSync(join(root, '.trash'))).toEqual([]);
});

test('the week in the trash is not shortened by a wrong clock', async () => {
  await using dir = await tempDir('kith-volumes-');
  const folders = await VolumeFolders.open(dir.path);
  await folders.take(VOLUME, C1, true);
  {
    using _ = vi.spyOn(Date, 'now').mockReturnValue(Date.UTC(2020, 0));
    await folders.discard(VOLUME, C1);
    mkdirSync(folders.replacedPath(VOLUME));
  }
  await folders.sweep(0);
  using _ = vi.spyOn(Date, 'now').mockReturnValue(Date.UTC(2090, 0));
  await (await VolumeFolders.open(dir.path)).sweep(Date.now());
  expect(readdirSync(join(dir.path, '.trash'))).toHaveLength(2);
});

test("the trash keeps one follower's copy of a volume, and a sweep leaves an overruled copy alone", async () => {
  await using dir = await tempDir('kith-volumes-');
  const folders = await VolumeFolders.open(dir.path);
  const overruled = '00000000000000c3';
  for (const copy of [C1, C2, overruled]) await folders.take(VOLUME, copy, true);
  for (const copy of [C1, C2]) await folders.discardFollower(VOLUME, copy);
  await folders.setAside(VOLUME, overruled);
  expect(readdirSync(join(dir.path, '.trash'))).toEqual([expect.stringContaining(C2)]);
  for (const now of [0, Number.MAX_SAFE_INTEGER]) await folders.sweep(now);
  expect(readdirSync(join(dir.path, '.trash'))).toEqual([]);
  expect(readdirSync(join(dir.path, '.kept'))).toEqual([expect.stringContaining(overruled)]);
});

test('an unfinished copy does not push a larger one out of the trash', async () => {
  await using dir = await tempDir('kith-volumes-');
  const folders = await VolumeFolders.open(dir.path);
  const copies = [C1, C2, '00000000000000c3'];
  for (const copy of copies) await folders.take(VOLUME, copy, true);
  writeFileSync(join(folders.path(VOLUME, C1), 'table'), 'x'.repeat(100_000));
  for (const copy of copies) await folders.discardFollower(VOLUME, copy);
  const left = readdirSync(join(dir.path, '.trash')).map((name) => name.split('.')[1]);
  expect(new Set(left)).toEqual(new Set([C1, copies[2]]));
});

test('the trash of a volume at risk does not expire', async () => {
  await using dir = await tempDir('kith-volumes-');
  const folders = await VolumeFolders.open(dir.path);
  await folders.take(VOLUME, C1, true);
  await folders.discard(VOLUME, C1);
  for (const now of [0, 8 * 24 * 3_600_000]) await folders.sweep(now, [VOLUME]);
  expect(readdirSync(join(dir.path, '.trash'))).toHaveLength(1);
});

test('discards a copy whose folder an admin has already deleted', async () => {
  await using dir = await tempDir('kith-volumes-');
  const folders = await VolumeFolders.open(dir.path);
  await folders.take(VOLUME, C1, true);
  rmSync(folders.path(VOLUME, C1), { recursive: true });
  await folders.discard(VOLUME, C1);
  expect(folders.held()).toEqual([]);
});

test('replaces a vanished folder, unless its disk may be unmounted', async () => {
  await using dir = await tempDir('kith-volumes-');
  const folders = await VolumeFolders.open(dir.path);
  const path = folders.path(VOLUME, C1);
  const isReplaced = () => folders.replaceVanished(VOLUME, C1).then(() => existsSync(path));
  expect(await isReplaced()).toBe(true);
  rmSync(path, { recursive: true });
  symlinkSync('unmounted', path);
  expect(await isReplaced()).toBe(false);
  rmSync(dir.path, { recursive: true });
  mkdirSync(dir.path);
  expect(await isReplaced()).toBe(false);
});

test('an unfinished restore stays for a week, or while it is awaited, unless it fills the disk', async () => {
  await using dir = await tempDir();
  const folders = await VolumeFolders.open(dir.path);
  const fail = (failure: Error, snapshot: string) =>
    expect(
      folders.receive(VOLUME, 'c'.repeat(16), () => Promise.reject(failure), snapshot.repeat(64)),
    ).rejects.toBe(failure);
  const left = () => readdir(join(dir.path, '.unfinished'));
  await fail(new PlatformError('disk_full', 'full'), '1');
  expect(await left()).toEqual([]);
  for (const snapshot of ['1', '2']) await fail(new Error('unplugged'), snapshot);
  const week = 7 * 24 * 3_600_000;
  for (const now of [0, week]) await folders.sweep(now, [], () => true);
  expect(await left()).toEqual([`${VOLUME}.${'2'.repeat(16)}`]);
  await folders.sweep(week);
  expect(await left()).toEqual([]);
});
