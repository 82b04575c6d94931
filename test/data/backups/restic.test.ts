import { hash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { S3Storage } from '../../../agent/data/backups/s3-storage.ts';
import { DirectoryStorage } from '../../../agent/data/backups/directory-storage.ts';
import { StoredRepository } from '../../../agent/data/backups/restic/repository-files.ts';
import { contentOf, gather } from '../../../agent/data/backups/restic/file-content.ts';
import { startRestServer } from '../../../agent/data/backups/restic/rest-server.ts';
import { awaitsPoint, mayPruneLater, nextCheck } from '../../../src/data/backups/restic-rules.ts';
import type { BackupRun } from '../../../src/ledger/backups/backup-types.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const DAY_MS = 24 * 3_600_000;

test('the server for restic needs its secret, and never shows an unmounted disk as empty', async () => {
  await using dir = await tempDir();
  const files = new StoredRepository(new DirectoryStorage(dir.path), 'r');
  using server = await startRestServer(files, () => undefined);
  const { origin, username, password } = new URL(server.url.slice('rest:'.length));
  const headers = { authorization: `Basic ${btoa(`${username}:${password}`)}` };
  expect((await fetch(`${origin}/snapshots/`)).status).toBe(401);
  expect((await fetch(`${origin}/snapshots/`, { headers })).status).toBe(500);
  expect((await fetch(`${origin}/keys/other`, { headers })).status).toBe(404);
});

test.each(['.kith-backups', 'r/config'])(
  'finds a bucket that is named in the host by %s, lists all pages, and rejects a list that breaks off',
  async (known) => {
    const entry = (digit: string): string =>
      `<Contents><Key>home/r/data/${digit.repeat(64)}</Key><Size>${digit}</Size></Contents>`;
    const more = '<IsTruncated>true</IsTruncated>';
    const pages: Record<string, string> = {
      [`home/${known}`]: `<Key>home/${known}</Key>`,
      'home/r/data/': `${entry('1')}${more}<NextContinuationToken>a+b=</NextContinuationToken>`,
      'a+b=': entry('2'),
      'home/r/snapshots/': more,
    };
    await using server = createServer((request, response) => {
      const query = new URLSearchParams(request.url?.split('?')[1]);
      const page = pages[query.get('continuation-token') ?? query.get('prefix') ?? ''];
      response.writeHead(page === undefined ? 404 : 200).end(`<ListBucketResult>${page}</ListBucketResult>`);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/home`;
    const bucket = {
      url,
      region: 'home',
      keyId: 'id',
      secret: 'secret',
      signal: new AbortController().signal,
    };
    const files = new StoredRepository(new S3Storage({ ...bucket, rules: { allowed: ['127.0.0.1'] } }), 'r');
    expect(await files.list('data')).toMatchObject([{ size: 1 }, { size: 2 }]);
    await expect(files.list('snapshots')).rejects.toThrow('incomplete list');
  },
);

test('a bucket gets each pack intact, although packs share buffers', async () => {
  const stored = new Map<string | undefined, Buffer>();
  await using server = createServer((request, response) => {
    void buffer(request).then((body) => {
      if (request.method === 'GET') return response.end(stored.get(request.url));
      stored.set(request.url, body);
      return response
        .writeHead(hash('md5', body, 'base64') === request.headers['content-md5'] ? 200 : 400)
        .end();
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/home`;
  const { signal } = new AbortController();
  const rules = { allowed: ['127.0.0.1'] };
  const files = new StoredRepository(
    new S3Storage({ url, region: 'home', keyId: 'id', secret: 'secret', signal, rules }),
    'r',
  );
  const packs = [300_000, 200_000, 900_000, 10].map((bytes, index) => Buffer.alloc(bytes, index));
  const nameOf = (pack: Buffer): string => `data/${hash('sha256', pack)}`;
  for (const two of [packs.slice(0, 2), packs.slice(2)])
    await Promise.all(two.map((pack) => files.write(nameOf(pack), contentOf(pack))));
  for (const pack of packs)
    expect((await gather(await files.read(nameOf(pack), null))).equals(pack)).toBe(true);
});

test.each([
  ['waits for a week', 1, null, 3, null],
  ['reads the next part', 1, null, 7, '2/3'],
  ['starts over after the last part', 3, null, 7, '1/3'],
  ['repeats a failed part at once', 1, 'damaged', 0, '2/3'],
])('the check of a repository %s', (_name, passed, error, days, subset) => {
  const run = { schedule: 's', file: { name: 'r', bytes: 5 * 1024 ** 3, restic: {} } } as BackupRun;
  const checks = new Map([['s', { schedule: 's', repository: 'r', at: 0, passed, error }]]);
  const backups = { checks, runs: [run], schedules: new Map() };
  expect(nextCheck({ backups }, 's', 'r', days * DAY_MS).subset).toBe(subset);
});

test.each([
  ['waits while the job of a fresh restore point runs', 4, 0, true],
  ['does not wait for another job', 5, 0, false],
  ['does not wait for a job that is stuck', 4, DAY_MS, false],
])('a prune %s', (_name, number, now, isAwaited) => {
  const view = {
    apps: new Map([['a', { restorePoints: { job: { number, stage: 'saving' } } }]]),
    backups: {
      runs: [{ schedule: 's', point: 4, at: 0, file: { name: 'r', restic: {} } }],
      schedules: new Map([['s', { subject: { type: 'volume', app: 'a' } }]]),
    },
  };
  expect(awaitsPoint(view as never, 'r', now)).toBe(isAwaited);
});

test.each([
  ['a quiet library', 1e12, 1e9, 5e11, true],
  ['a quiet library in a bucket', 1e12, 0, null, true],
  ['a small backup', 1e8, 0, 5e11, false],
  ['a backup with many changes', 1e12, 1e10, 5e11, false],
  ['a library on a disk that is nearly full', 1e12, 0, 5e10, false],
])('whether the prune of %s may wait', (_name, bytes, sentBytes, roomBytes, mayWait) => {
  expect(mayPruneLater([{ file: { bytes, restic: { sentBytes } } } as BackupRun], roomBytes)).toBe(mayWait);
});
