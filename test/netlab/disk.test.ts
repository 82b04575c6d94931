// @module-tag disks
import { readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, expect, test } from 'vitest';
import { LabDisk } from '../../scripts/netlab/disk.ts';
import { tempDir } from '../helpers/temp-dir.ts';

const PHOTO = Buffer.alloc(100_000);
let disk: LabDisk;
let at: string;

beforeEach(async () => {
  await using made = new AsyncDisposableStack();
  at = join(made.use(await tempDir('kith-lab-disk-')).path, 'host');
  disk = made.use(new LabDisk(at));
  await disk.format();
  await save('photo');
  const owned = made.move();
  return () => owned.disposeAsync();
});

function save(name: string): Promise<void> {
  return writeFile(join(at, name), PHOTO, { flush: true });
}

async function isWhole(name: string): Promise<boolean> {
  return PHOTO.equals(await readFile(join(at, name)));
}

test('a full disk rejects writes until it is freed', async () => {
  await disk.fill();
  await expect(save('next')).rejects.toThrow('ENOSPC');
  await disk.free();
  await save('next');
});

test.each(['turnReadOnly', 'fail'] as const)(
  'a reboot ends the fault "%s", and keeps synced files',
  async (fault) => {
    await disk[fault]();
    await expect(save('next')).rejects.toThrow(/EROFS|EIO/);
    await disk.loseCache();
    await save('next');
    expect(await isWhole('photo')).toBe(true);
  },
);

test('a hanging disk blocks writes until it thaws', async () => {
  await disk.hang();
  const saved = save('next');
  expect(await Promise.race([saved, sleep(200, 'blocked')])).toBe('blocked');
  disk.thaw();
  await saved;
});

test('rot flips one bit and changes no time stamp', async () => {
  const photo = join(at, 'photo');
  const { ctimeMs } = await stat(photo);
  await disk.rot('photo', 54_321);
  expect([...(await readFile(photo)).entries()].filter(([, byte]) => byte !== 0)).toEqual([[54_321, 1]]);
  expect(await stat(photo)).toMatchObject({ ctimeMs });
});

test('a reverted disk lacks what was written after the snapshot', async () => {
  await disk.snapshot(`${at}.old`);
  await save('next');
  await disk.revert(`${at}.old`);
  expect(await isWhole('photo')).toBe(true);
  await expect(isWhole('next')).rejects.toThrow('ENOENT');
});

test('a fault never reaches the file system below a disk that is not mounted', async () => {
  const inner = new LabDisk(join(at, 'lost+found'));
  for (const fault of ['fill', 'turnReadOnly', 'fail', 'hang'] as const)
    await expect(inner[fault]()).rejects.toThrow('No disk is mounted');
});
