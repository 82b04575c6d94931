import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { constants, gzipSync, zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { afterAll, beforeEach, describe, expect, test } from 'vitest';
import { connectionError } from '../../../agent/deploys/lib/registry-errors.ts';
import { RegistrySession } from '../../../agent/deploys/lib/registry-session.ts';
import { RemoteImage } from '../../../agent/deploys/lib/remote-image.ts';
import { storeLayer } from '../../../agent/deploys/lib/image-layers.ts';
import { parseImageName } from '../../../src/lib/names/image-name.ts';
import type { RegistryWay } from '../../../src/interfaces/images.ts';
import { FileBlobs } from '../../api/file-blobs.ts';
import { digestOf, makeImage } from '../../helpers/images.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { HostedRegistry, LOGIN } from './hosted-registry.ts';

const NEVER = new AbortController().signal;
const registry = await new HostedRegistry().start();
const image = await makeImage({ isBare: true, files: { data: { content: randomBytes(2_000) } } });
const layer = image.layers[0] as Buffer;
const CDN = /^\/cdn/;

beforeEach(() => {
  Object.assign(registry, { image, usesBasic: false, requests: [], faults: [] });
});
afterAll(() => registry.dispose());

async function download(
  way: Partial<RegistryWay> = {},
  suffix = '',
  allowed = ['127.0.0.1'],
): Promise<Buffer> {
  const { host, ca } = registry;
  const session = new RegistrySession({
    way: { host, ca, login: LOGIN, isPlainHttp: false, ...way },
    rules: { allowed },
    retryMs: 1,
  });
  const remote = new RemoteImage(session, parseImageName(`${host}/me/wiki${suffix}`));
  const { manifest } = await remote.resolve(['x64'], NEVER);
  return Buffer.concat(await Promise.all(manifest.layers.map((each) => buffer(remote.blob(each, NEVER)))));
}

function respondOnce(path: RegExp, status: number, headers = {}, body: string | Buffer = ''): void {
  registry.faults.push({
    path,
    respond: (_request, response) => response.writeHead(status, headers).end(body),
  });
}

const headersAt = (path: RegExp, name: string): unknown[] =>
  registry.requests.filter(({ url = '' }) => path.test(url)).map(({ headers }) => headers[name]);

test.each([false, true])('sends no credentials to a CDN (Basic: %s)', async (usesBasic) => {
  registry.usesBasic = usesBasic;
  expect(await download()).toEqual(layer);
  expect(headersAt(CDN, 'authorization')).toEqual([undefined]);
});

test('asks for a token that can only pull the repository', async () => {
  await download();
  expect(registry.requests[1]?.url).toBe('/token?service=hosted%2C+inc&scope=repository%3Ame%2Fwiki%3Apull');
});

test('answers a challenge after a redirect without the login', async () => {
  registry.usesBasic = true;
  respondOnce(CDN, 401, { 'www-authenticate': 'Bearer realm="/other"' });
  respondOnce(/^\/other/, 200, {}, '{"token":"public"}');
  expect(await download()).toEqual(layer);
  expect(headersAt(/^\/(cdn|other)/, 'authorization')).toEqual([undefined, undefined, 'Bearer public']);
});

test('does not fall back to plain HTTP for a token', async () => {
  respondOnce(/manifests/, 401, { 'www-authenticate': `Bearer realm="http://${registry.host}/token"` });
  await expect(download()).rejects.toThrow(/does not use HTTPS/);
});

test('explains a missing login, a wrong password, an unknown CA and a closed network', async () => {
  const hinting = (text: string): object => ({ hint: expect.stringContaining(text) as string });
  await expect(download({ login: null })).rejects.toMatchObject(hinting('--username'));
  await expect(download({ login: { ...LOGIN, password: 'old' } })).rejects.toThrow(/denied "ann" access/);
  await expect(download({ ca: null })).rejects.toMatchObject(hinting('--ca FILE'));
  await expect(download({}, '', [])).rejects.toMatchObject(hinting('networks:allow'));
});

test('waits out a brief rate limit, and reports a long one as plain text', async () => {
  respondOnce(/manifests/, 429);
  respondOnce(CDN, 503);
  expect(await download()).toEqual(layer);
  respondOnce(
    /manifests/,
    429,
    { 'retry-after': '21600' },
    JSON.stringify({ errors: [{ message: 'pull\nlimit\u0007' }] }),
  );
  await expect(download()).rejects.toThrow('is limiting requests (HTTP 429: pull limit)');
});

test.each([true, false])('resumes a broken download (the server has ranges: %s)', async (hasRanges) => {
  registry.faults.push({
    path: CDN,
    respond: (_request, response) => response.write(layer.subarray(0, 500), () => response.socket?.end()),
  });
  respondOnce(CDN, 200, {}, layer.subarray(0, 700));
  if (!hasRanges) respondOnce(CDN, 200, {}, layer);
  expect(await download()).toEqual(layer);
  expect(headersAt(CDN, 'range').at(-1)).toBe('bytes=700-');
});

test.each([/manifests/, /^\/token/])('asks again if the response for %s breaks off', async (path) => {
  registry.faults.push({
    path,
    respond: (_request, response) => response.write('{', () => response.socket?.end()),
  });
  expect(await download()).toEqual(layer);
});

test('tries a closed port again only if the registry has responded before', () => {
  const way = { host: registry.host, ca: null, login: null, isPlainHttp: false };
  const codes = [false, true].map(
    (hasAnswered) => connectionError(way, { code: 'ECONNREFUSED' }, hasAnswered).code,
  );
  expect(codes).toEqual(['invalid_params', 'unavailable']);
});

test('gives up on a download that makes no progress', async () => {
  for (let count = 0; count < 5; count += 1) respondOnce(CDN, 200);
  await expect(download()).rejects.toThrow(/keeps stopping at 0 of/);
});

test('rejects a manifest or blob that does not match its digest', async () => {
  await expect(download({}, `@${digestOf(layer)}`)).rejects.toThrow(/does not match the digest/);
  for (const size of [layer.length, layer.length + 1]) {
    respondOnce(CDN, 200, {}, Buffer.alloc(size));
    await expect(download()).rejects.toThrow(/does not match the digest/);
  }
});

describe('storing a layer', () => {
  const pieces = [
    Buffer.from('first'),
    Buffer.alloc(512 * 1024),
    Buffer.alloc(600_000, 'second'),
    randomBytes(3_000),
  ];
  const tar = Buffer.concat(pieces);
  const SKIPPABLE_FRAME = Buffer.from('502a4d1802000000abcd', 'hex');
  const members = Buffer.concat(pieces.map((piece) => gzipSync(piece)));
  const frames = Buffer.concat([
    ...pieces.map((piece, at) =>
      zstdCompressSync(piece, { params: { [constants.ZSTD_c_checksumFlag]: at % 2 } }),
    ),
    SKIPPABLE_FRAME,
  ]);

  test.each([
    ['gzip members, as in eStargz', [members]],
    ['zstd frames, as in zstd:chunked', [frames]],
    ['zstd frames that arrive byte by byte', [...frames].map((byte) => Buffer.of(byte))],
  ])('joins %s', async (_name, chunks) => {
    await using dir = await tempDir();
    const blobs = new FileBlobs(dir.path);
    const { id } = await storeLayer(Readable.from(chunks), digestOf(tar), blobs);
    expect(digestOf(zstdDecompressSync(readFileSync(blobs.path(id))))).toBe(digestOf(tar));
  });

  test('keeps nothing of a damaged layer', async () => {
    await using dir = await tempDir();
    const blobs = new FileBlobs(dir.path);
    for (const bytes of [members.subarray(0, -20), frames.subarray(0, -20), gzipSync('other')]) {
      await expect(storeLayer(Readable.from([bytes]), digestOf(tar), blobs)).rejects.toThrow(/its layer/);
    }
    expect(blobs.list()).toEqual([]);
  });
});
