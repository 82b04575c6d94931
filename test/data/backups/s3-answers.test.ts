import { once } from 'node:events';
import { createServer, type OutgoingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { parseRefusal } from '../../../agent/data/backups/s3-refusal.ts';
import { type Bucket, findRegion } from '../../../agent/data/backups/s3-request.ts';
import { S3Storage } from '../../../agent/data/backups/s3-storage.ts';
import { startBucket } from '../../helpers/bucket.ts';

type Answer = readonly [status: number, headers?: OutgoingHttpHeaders, xml?: string];

function refusal(code: string, message: string, rest = ''): string {
  return `<Error><Code>${code}</Code><Message>${message}</Message>${rest}</Error>`;
}

/** Garage 2.2 names its region only in that element. */
const OTHER_REGION: Answer = [
  400,
  {},
  refusal('AuthorizationHeaderMalformed', 'unexpected scope', '<Region>garage</Region>'),
];
const WITH_VERSION: Answer = [200, { 'x-amz-version-id': '7624' }];

async function bucketThat(answers: Readonly<Record<string, Answer>>): Promise<Bucket> {
  const server = createServer((request, response) => {
    const [status, headers, xml] = answers[request.method ?? ''] ?? [405];
    request.resume().on('end', () => response.writeHead(status, headers).end(xml));
  });
  onTestFinished(() => server[Symbol.asyncDispose]());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/home`,
    region: 'us-east-1',
    keyId: 'id',
    secret: 'secret',
    rules: { allowed: ['127.0.0.1'] },
    signal: new AbortController().signal,
  };
}

test.each<[string, Record<string, Answer>, boolean]>([
  ['gives no versions', { PUT: [200] }, false],
  ['gives versions and really deletes', { PUT: WITH_VERSION, DELETE: [204] }, false],
  ['leaves a delete marker', { PUT: WITH_VERSION, DELETE: [204, { 'x-amz-delete-marker': 'true' }] }, true],
  ['refuses deletions', { PUT: WITH_VERSION, DELETE: [403] }, true],
])('tells whether a bucket that %s keeps deleted files', async (_, answers, isVersioned) => {
  expect(await new S3Storage(await bucketThat(answers)).check()).toMatchObject({ isVersioned });
});

test.each<[string, Answer, string]>([
  ['names another', OTHER_REGION, 'garage'],
  ['names another in a header', [400, { 'x-amz-bucket-region': 'eu-west-1' }], 'eu-west-1'],
  ['knows no such region', [400, {}, refusal('InvalidRegionName', 'Not valid')], 'auto'],
  ['accepts the signature', [404, {}, refusal('NoSuchKey', '', '<Region>other</Region>')], 'us-east-1'],
  ['names nonsense', [400, {}, refusal('Bad', '', '<Region>a/b c</Region>')], 'us-east-1'],
])('finds the region if the server %s', async (_, GET, region) => {
  expect(await findRegion(await bucketThat({ GET }))).toBe(region);
});

test("an error has the server's message, and the region that it wants", async () => {
  await expect(new S3Storage(await bucketThat({ PUT: OTHER_REGION })).check()).rejects.toMatchObject({
    message: 'The storage responded with 400 AuthorizationHeaderMalformed: unexpected scope',
    hint: expect.stringContaining('region "garage"'),
  });
});

test("a server's message becomes one short line of plain text", () => {
  const { message } = parseRefusal(refusal('A', '&apos;a&#39;\n&amp;lt; &#x1b;[2J\u202eb.'));
  expect(message).toBe("'a' &lt; [2Jb");
  expect(parseRefusal(refusal('A', 'x'.repeat(5_000))).message).toHaveLength(300);
});

test.each([
  ['/bucket', ''],
  ['', '/home/kith'],
  ['/storage/v1/s3/bucket', ''],
  ['/storage/v1/s3/bucket', '/home/kith'],
  ['/s3/bucket', '/M%C3%BCller%20&%20Co/a+b'],
  ['/bucket', '//home'],
])('lists the bucket at "%s" with the prefix "%s", even without the marker', async (root, prefix) => {
  using server = await startBucket(root);
  const bucket = { ...(await bucketThat({})), url: server.url + prefix };
  const id = 'a'.repeat(64);
  await new S3Storage(bucket).prepare();
  expect(await new S3Storage(bucket).names()).toEqual(new Map());
  for (const name of ['kith-a.age', 'kith-b.restic/config', `kith-b.restic/keys/${id}`])
    await new S3Storage(bucket).write(name, [Buffer.from('x')], 1);
  await new S3Storage(bucket).remove('.kith-backups');
  expect([...(await new S3Storage(bucket).names()).keys()]).toEqual(['kith-a.age', 'kith-b.restic']);
  expect(await new S3Storage(bucket).list('kith-b.restic', 'keys')).toEqual([{ name: id, size: 1 }]);
  server.rights.mayList = false;
  await expect(new S3Storage(bucket).names()).rejects.toThrow('403 AccessDenied');
});
