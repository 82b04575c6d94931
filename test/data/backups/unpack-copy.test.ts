import { hash } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { pathOf } from '../../../agent/data/backups/copies/unpack-copy.ts';
import type { BackupParts } from '../../../agent/data/backups/parts.ts';
import { packedFolder } from '../../../agent/data/lib/volume-tar.ts';
import type { DataSource } from '../../../src/interfaces/backups.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

test('SQLite is not restored without its journal when the backup vanishes from the bucket', async () => {
  await using volume = await tempDir();
  await using into = await tempDir();
  await writeFile(join(volume.path, 'db'), 'SQLite format 3\0');
  await writeFile(join(volume.path, 'db-wal'), 'the latest rows');
  const archive = await buffer(packedFolder(volume.path));
  const stored = [archive];
  await using server = createServer((_request, response) => {
    response.writeHead(stored.length === 0 ? 404 : 200).end(stored.pop());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/home`;
  const parts = {
    closing: new AbortController().signal,
    localPeer: { open: () => 'secret', view: () => ({ allowedNetworks: ['127.0.0.1'] }) },
    volumes: { restores: { scratch: tempDir } },
  } as unknown as BackupParts;
  const file = { name: 'archive', sha256: hash('sha256', archive), passphrase: null };
  const source = {
    kind: 'scheduled',
    subject: { type: 'volume' },
    stored: {
      schedule: { target: { type: 's3', url, region: 'home', keyId: 'id' } },
      file,
      run: { file },
    },
  } as DataSource;
  await expect(pathOf(parts, source, null, 'db')(into.path, () => undefined)).rejects.toThrow('404');
});
