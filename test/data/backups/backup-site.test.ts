import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rename, rm, utimes, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { z } from 'zod';
import { contentOf } from '../../../agent/data/backups/restic/file-content.ts';
import { withRestic } from '../../../agent/data/backups/restic/restic.ts';
import { DELAY_HOURS } from '../../../agent/data/backups/sites/delayed-deletions.ts';
import { PIECE_BYTES } from '../../../agent/data/backups/sites/file-service.ts';
import type { SiteClient } from '../../../agent/data/backups/sites/site-client.ts';
import { readConfig } from '../../../agent/boot/config/config.ts';
import { roomAtSite } from '../../../src/data/backup-sites/quota.ts';
import { openBackupSite } from './backup-site.ts';

const MIB = 1024 ** 2;
const [A, B] = ['kith-a.age', 'kith-b.age'];
const repository = {
  target: { type: 'site', name: 'mum' },
  name: 'kith-r.restic',
  passphrase: null,
} as const;

const noise = (bytes: number, seed = '') =>
  createHash('shake128', { outputLength: bytes }).update(seed).digest();
const undelete = (client: SiteClient) => client.ask({ do: 'undelete' }, z.int());

test('a transfer repeats only the piece that a cut or a restart interrupts', async () => {
  await using site = await openBackupSite();
  const [client, content] = [site.client(), noise(2.5 * PIECE_BYTES)];
  await client.prepare();
  const pieces: number[] = [];
  site.link.cuts = (asked) => {
    if (!('offset' in asked)) return null;
    site.restart();
    return pieces.push(asked.offset / PIECE_BYTES) % 2 === 1 ? 'answer' : null;
  };
  await client.write(A, [content]);
  expect(content.equals(await buffer(client.read(A)))).toBe(true);
  expect(pieces.join('')).toBe('001122001122');
  expect(await client.usage()).toMatchObject({ usedBytes: content.length });
});

test('new work fails at once while the site is away', async () => {
  await using site = await openBackupSite();
  site.link.cuts = () => 'request';
  await expect(site.client().check()).rejects.toThrow('Cannot use the backup site "mum". The site is away');
});

test('the quota counts deleted files, and a refused upload leaves nothing', async () => {
  await using site = await openBackupSite(6 * MIB);
  const client = site.client();
  await client.write(A, [noise(3 * MIB)]);
  await client.remove(A);
  await expect(client.write(B, [noise(3 * MIB)])).rejects.toThrow('no space left in its quota of 6 MiB');
  expect(await client.usage()).toMatchObject({ usedBytes: 3 * MIB, deletedBytes: 3 * MIB });
  expect((await client.names()).size).toBe(0);
});

test('an upload that was cut off long ago gives way to its repeat', async () => {
  await using site = await openBackupSite(4 * MIB);
  const draft = join(site.path, '.uploads/orphan');
  await mkdir(dirname(draft), { recursive: true });
  await writeFile(draft, noise(3 * MIB));
  await expect(site.client().write(A, [noise(3 * MIB)])).rejects.toMatchObject({ code: 'disk_full' });
  await utimes(draft, 0, 0);
  expect((await site.client().usage()).roomBytes).toBeGreaterThan(3 * MIB);
  await site.client().write(A, [noise(3 * MIB)]);
  expect(await site.client().usage()).toMatchObject({ usedBytes: 3 * MIB });
});

test('an office cannot create folders without limit', async () => {
  await using site = await openBackupSite();
  for (let n = 0; n < 1_000; n += 1) await mkdir(join(site.path, `kith-${n}.restic`), { recursive: true });
  await site.client().write('kith-7.restic/config', []);
  await expect(site.client().write('kith-new.restic/config', [])).rejects.toThrow('limit of 1000');
});

test('keeps a deleted file for a week of running time, even if the clock jumps', async () => {
  await using site = await openBackupSite();
  const client = site.client();
  for (const name of [A, B]) await client.write(name, [Buffer.from(name)]);
  await client.remove(A);
  using _ = vi.spyOn(Date, 'now').mockReturnValue(Date.UTC(2099, 0));
  await site.passHours(1);
  await client.remove(B);
  await writeFile(join(site.path, '.deleted/hour'), '\0\0');
  site.restart();
  await site.passHours(DELAY_HOURS - 1);
  expect(await client.usage()).toMatchObject({ deletedBytes: 8_192 });
  await site.passHours(1);
  expect(await client.usage()).toMatchObject({ usedBytes: 4_096 });
  expect(await undelete(client)).toBe(1);
  expect(await text(client.read(B))).toBe(B);
});

test('no series of requests changes or loses a file within its week', async () => {
  const step = fc.tuple(
    fc.constantFrom('x', 'y', 'remove', 'undelete', 'hour', 'restart'),
    fc.constantFrom(A, B),
  );
  const property = fc.asyncProperty(fc.array(step, { minLength: 12, maxLength: 20 }), async (steps) => {
    await using site = await openBackupSite();
    const [client, first] = [site.client(), new Map<string, string>()];
    for (const [what, name] of steps) {
      if (what === 'remove') await client.remove(name);
      else if (what === 'undelete') await undelete(client);
      else if (what === 'hour') await site.passHours(1);
      else if (what === 'restart') site.restart();
      else {
        first.set(name, first.get(name) ?? what);
        await Promise.allSettled([client.write(name, [Buffer.from(what)])]);
      }
      expect(await client.usage()).toMatchObject({ usedBytes: first.size * 4_096 });
    }
    await undelete(client);
    for (const [name, content] of first) expect(await text(client.read(name))).toBe(content);
  });
  await fc.assert(property, { seed: 45, numRuns: 8 });
});

test('an unmounted disk neither looks empty nor takes files', async () => {
  await using site = await openBackupSite();
  await site.client().prepare();
  await rename(site.path, `${site.path}.away`);
  site.restart();
  await expect(site.client().names()).rejects.toThrow('is missing');
  await expect(site.client().write(A, [])).rejects.toThrow('is missing');
  expect(existsSync(site.path)).toBe(false);
});

test('a pruned snapshot comes back, but not during a prune', { tags: ['restic'] }, async () => {
  await using site = await openBackupSite();
  const [cwd, into] = [`${site.path}.tree`, `${site.path}.restored`];
  await mkdir(cwd);
  for (const name of ['kept', 'lost']) await writeFile(join(cwd, name), noise(MIB, name));
  await withRestic(site.parts, repository, site.signal, async (restic) => {
    await restic.run(['init']);
    await restic.run(['backup', '.'], { cwd });
    const id = (await restic.files.list('snapshots'))[0]?.name ?? '';
    await rm(join(cwd, 'lost'));
    await restic.run(['backup', '.'], { cwd });
    await restic.files.remove(`snapshots/${id}`);
    let refusal: unknown = null;
    await restic.run(['prune'], {
      async beforeWrite(file) {
        if (file.startsWith('index/'))
          refusal = await undelete(site.client()).catch((error: unknown) => error);
      },
    });
    expect(refusal).toMatchObject({ code: 'conflict' });
    expect((await site.client().usage()).deletedBytes).toBeGreaterThan(MIB);
    await undelete(site.client());
    await restic.run(['prune']);
    await restic.run(['restore', id, `--target=${into}`]);
  });
  expect(noise(MIB, 'lost').equals(await readFile(join(into, 'lost')))).toBe(true);
});

test('no key of a failed init comes back with deleted files', { tags: ['restic'] }, async () => {
  await using site = await openBackupSite();
  await withRestic(site.parts, repository, site.signal, async (restic) => {
    const { files } = restic;
    const stray = `keys/${'0'.repeat(64)}`;
    await files.write(stray, contentOf(noise(400)));
    await files.remove(stray);
    await restic.run(['init']);
    const keys = await files.list('keys');
    await expect(files.write(stray, contentOf(noise(400)))).rejects.toMatchObject({ code: 'conflict' });
    await files.destroy();
    // The next scheduled backup finds no repository.
    await expect(restic.run(['init'])).rejects.toMatchObject({ code: 'conflict' });
    await undelete(site.client());
    expect(await files.list('keys')).toEqual(keys);
    await restic.run(['cat', 'config', '--no-lock']);
  });
});

test('the disk limits the room below a larger quota, and a full site can still be pruned', () => {
  const disk = { totalBytes: 10_000 * MIB, freeBytes: 612 * MIB };
  expect(roomAtSite(0, null, disk)).toMatchObject({ quotaBytes: 8_000 * MIB, roomBytes: 99 * MIB });
  expect(roomAtSite(99 * MIB, 100 * MIB, disk)).toMatchObject({ roomBytes: 0, upkeepBytes: MIB });
});

test('a quota needs a unit', () => {
  const quotaOf = (value: string) =>
    readConfig(['--data', '/nowhere', '--backup-quota', value], {}).backupQuotaMiB;
  expect(['64M', '500 GB', '1.5TiB'].map(quotaOf)).toEqual([64, 512_000, 1_572_864]);
  for (const value of ['500', 'G', '999999T']) expect(() => quotaOf(value)).toThrow('backup-quota');
});
