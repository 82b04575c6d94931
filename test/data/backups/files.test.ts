import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readdir } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { Decrypter } from 'age-encryption';
import { expect, test } from 'vitest';
import { sealStream, unsealStream } from '../../../outside/age.ts';
import { DirectoryStorage } from '../../../agent/data/backups/directory-storage.ts';
import { S3_PART_BYTES, S3Storage } from '../../../agent/data/backups/s3-storage.ts';
import { packEntries } from '../../../agent/data/lib/tar-entries.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const PASSPHRASE = 'zwölf grüne Äpfel';

async function* failing(): AsyncGenerator<Buffer> {
  yield* Readable.from([Buffer.from('begun')]);
  throw new Error('source failed');
}

test('seals standard age files, and rejects one that lacks its last chunk', async () => {
  const plain = randomBytes(2 * 65_536 + 1);
  const sealed = await buffer(sealStream(Readable.from([plain]), PASSPHRASE));
  const standard = new Decrypter();
  standard.addPassphrase(PASSPHRASE);
  expect(plain.equals(await standard.decrypt(sealed))).toBe(true);
  const unseal = (file: Buffer): Promise<Buffer> => buffer(unsealStream(Readable.from([file]), PASSPHRASE));
  await expect(unseal(sealed.subarray(0, -17))).rejects.toThrow('damaged or truncated');
  await expect(unseal(Buffer.alloc(0))).rejects.toThrow('damaged or truncated');
  await expect(unseal(Buffer.from('PGDMP'))).rejects.toThrow('not a sealed backup');
});

test('a failing source leaves no file in a directory', async () => {
  await using dir = await tempDir();
  const storage = new DirectoryStorage(dir.path);
  await storage.prepare();
  const archive = packEntries(Readable.from([{ name: 'a', size: 9, chunks: failing() }]));
  await expect(storage.write('kith-a', sealStream(archive, PASSPHRASE))).rejects.toThrow('source failed');
  expect(await readdir(dir.path)).toEqual(['.kith-backups']);
});

test('retries a stalled upload, and rejects a key that cannot read', async () => {
  const statuses = [400, 200, 403];
  await using server = createServer((_request, response) => {
    const status = statuses.shift() ?? 500;
    response.writeHead(status).end(status === 400 ? '<Code>RequestTimeout</Code>' : '');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/b`;
  const bucket = { url, region: 'home', keyId: 'id', secret: 'secret', signal: new AbortController().signal };
  await expect(new S3Storage({ ...bucket, rules: { allowed: ['127.0.0.1'] } }).prepare()).rejects.toThrow(
    'Cannot read from the bucket',
  );
});

test('uploads in parts, retries server errors, and aborts after a final error with status 200', async () => {
  const seen: string[] = [];
  await using server = createServer((request, response) => {
    const { method, url = '', headers } = request;
    seen.push(`${method} ${url}${method === 'PUT' ? ` ${headers['content-length']}` : ''}`);
    const xml = url.endsWith('uploads=')
      ? '<UploadId>u</UploadId>'
      : `<Error><Code>${seen.length === 5 ? 'InternalError' : 'InvalidPart'}</Code><ETag>e</ETag></Error>`;
    request
      .resume()
      .on('end', () => response.writeHead(seen.length === 3 ? 503 : 200, { etag: '"e"' }).end(xml));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/b`;
  const bucket = {
    url,
    region: 'home',
    keyId: 'id',
    secret: 'secret',
    signal: new AbortController().signal,
  };
  await expect(new S3Storage({ ...bucket, rules: { allowed: [] } }).check()).rejects.toThrow(
    'belongs to this host',
  );
  const storage = new S3Storage({ ...bucket, rules: { allowed: ['127.0.0.1'] } });
  await expect(storage.write('a', Readable.from([Buffer.alloc(S3_PART_BYTES + 5)]))).rejects.toThrow(
    'did not complete',
  );
  expect(seen).toEqual([
    'POST /b/a?uploads=',
    `PUT /b/a?uploadId=u&partNumber=1 ${S3_PART_BYTES}`,
    'PUT /b/a?uploadId=u&partNumber=2 5',
    'PUT /b/a?uploadId=u&partNumber=2 5',
    'POST /b/a?uploadId=u',
    'POST /b/a?uploadId=u',
    'DELETE /b/a?uploadId=u',
  ]);
});

test('says in plain words that a directory is missing', async () => {
  await using dir = await tempDir();
  await expect(new DirectoryStorage(`${dir.path}/nas`).prepare()).rejects.toThrow(
    /nas": the directory does not exist$/,
  );
});
