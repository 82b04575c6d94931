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
  return { bytes: file.bytes, isSame: plain.equals(await buffer(file.source())) };
}

test.each([0, 1, 65_536, 65_537, 200_000])(
  'a sealed file of %i bytes is read as its content',
  async (bytes) => {
    expect(await opened(randomBytes(bytes))).toEqual({ bytes, isSame: true });
  },
);

test('a wrong passphrase or a cut-off file is refused before anything is sent', async () => {
  const plain = randomBytes(200_000);
  await expect(opened(plain, { passphrase: 'another passphrase' })).rejects.toThrow('Wrong passphrase');
  await expect(opened(plain, { cut: 1 })).rejects.toThrow('damaged or truncated');
});
