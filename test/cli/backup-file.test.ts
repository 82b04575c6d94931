import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { findBackup, type BackupFile } from '../../cli/lib/data/backup-file.ts';
import { sealStream } from '../../outside/age.ts';
import { tempDir } from '../helpers/temp-dir.ts';

const PASSPHRASE = 'plum orchard wren';

async function opened(plain: Buffer, { passphrase = PASSPHRASE, cut = 0 } = {}) {
  await using dir = await tempDir('kith-sealed-');
  const sealed = await buffer(sealStream(Readable.from([plain]), PASSPHRASE, 2));
  await writeFile(join(dir.path, 'shop.dump.age'), sealed.subarray(0, sealed.length - cut));
  const world = { cwd: dir.path, env: { KITH_BACKUP_PASSPHRASE: passphrase } };
  const file = (await findBackup({ world } as never, 'shop.dump.age')) as BackupFile;
  const chunks: Buffer[] = [];
  try {
    for await (const chunk of file.source()) chunks.push(chunk as Buffer);
  } catch (error) {
    return { error: String(error), isShort: Buffer.concat(chunks).length < file.bytes };
  }
  return { bytes: file.bytes, isSame: plain.equals(Buffer.concat(chunks)) };
}

test.each([0, 1, 65_536, 65_537, 200_000])(
  'a sealed file of %i bytes is read as its content',
  async (bytes) => {
    expect(await opened(randomBytes(bytes))).toEqual({ bytes, isSame: true });
  },
);

test('a wrong passphrase is refused before anything is sent', async () => {
  await expect(opened(randomBytes(9), { passphrase: 'another passphrase' })).rejects.toThrow(
    'Wrong passphrase',
  );
});

// The last chunk has 100 bytes and a tag of 16.
test.each([1, 100, 110, 116])('a file that lacks %i bytes fails before its announced length', async (cut) => {
  expect(await opened(randomBytes(8 * 65_536 + 100), { cut })).toEqual({
    error: expect.stringContaining('damaged or truncated'),
    isShort: true,
  });
});
