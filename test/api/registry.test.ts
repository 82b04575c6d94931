import { statSync, utimesSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Pushes } from '../../agent/api/registry/pushes.ts';
import { PlatformError } from '../../src/errors.ts';
import type { BlobId } from '../../src/ids.ts';
import { blobsInReach } from '../../src/hosts/blobs/reach.ts';
import { digestOf, makeImage, OWN_ARCHITECTURE, type TestImage } from '../helpers/images.ts';
import { as, everybody } from './callers.ts';
import { startApi, type Harness } from './harness.ts';
import { SLUG } from './slug.ts';

const WEB = '/v2/blog/web';
const INDEX = 'application/vnd.oci.image.index.v1+json';
const BYTES = Buffer.from('0123456789');
const BLOB = `${WEB}/blobs/${digestOf(BYTES)}`;

type Send = (
  method: string,
  path: string,
  body?: Buffer | string,
  headers?: Record<string, string>,
) => Promise<Response>;

function client({ url }: Harness, token = ''): Send {
  return (method, path, body, headers) =>
    fetch(url + path, {
      method,
      headers: { authorization: `Basic ${btoa(`_:${token}`)}`, ...headers },
      ...(body === undefined ? {} : { body: new Uint8Array(Buffer.from(body)) }),
    });
}

async function start() {
  const api = await startApi();
  onTestFinished(async () => await api[Symbol.asyncDispose]());
  return { api, app: await api.deployedApp('blog'), send: client(api, api.token) };
}

async function open(send: Send): Promise<string> {
  return (await send('POST', `${WEB}/blobs/uploads/`)).headers.get('location') ?? '';
}

async function push(send: Send, text: string, tag?: string): Promise<TestImage> {
  const image = await makeImage({ isBare: true, files: { text } });
  for (const blob of [image.config, ...image.layers])
    await send('POST', `${WEB}/blobs/uploads/?digest=${digestOf(blob)}`, blob);
  expect(
    (await send('PUT', `${WEB}/manifests/${tag ?? image.descriptor.digest}`, image.manifest)).status,
  ).toBe(201);
  return image;
}

async function failure(sent: Promise<Response>): Promise<string> {
  const response = await sent;
  const { errors } = (await response.json()) as { errors: { code: string }[] };
  return `${response.status} ${errors[0]?.code}`;
}

test('asks for a login, and accepts a token as the password', async () => {
  const { api, send } = await start();
  expect((await client(api)('GET', '/v2/')).headers.get('www-authenticate')).toMatch(/^Basic /);
  expect((await send('GET', '/v2/')).status).toBe(200);
});

test('takes chunks only in order, and serves ranges of the blob', async () => {
  const { send } = await start();
  const upload = await open(send);
  await send('PATCH', upload, '0123', { 'content-range': '0-3' });
  expect(await failure(send('PATCH', upload, '89', { 'content-range': '8-9' }))).toBe(
    '416 BLOB_UPLOAD_INVALID',
  );
  expect((await send('GET', upload)).headers.get('range')).toBe('0-3');
  await send('PATCH', upload, '4567');
  expect((await send('PUT', `${upload}?digest=${digestOf(BYTES)}`, '89')).status).toBe(201);
  expect(await (await send('GET', BLOB, undefined, { range: 'bytes=7-' })).text()).toBe('789');
  expect((await send('GET', BLOB, undefined, { range: 'bytes=10-' })).status).toBe(416);
});

test('stores nothing that does not match its digest', async () => {
  const { api, send } = await start();
  expect(await failure(send('PUT', `${await open(send)}?digest=${digestOf(BYTES)}`, 'other'))).toBe(
    '400 DIGEST_INVALID',
  );
  expect(api.blobs.list()).toEqual([]);
});

test('limits open uploads, and forgets idle uploads and untagged blobs', async () => {
  const { api, app } = await start();
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  onTestFinished(() => void vi.useRealTimers());
  using pushes = new Pushes(api.blobs);
  for (let count = 0; count < 256; count += 1) pushes.startUpload(app);
  expect(() => pushes.startUpload(app)).toThrow('Too many uploads');
  vi.advanceTimersByTime(30_000);
  expect(pushes.startUpload(app).isOver).toBe(false);
  pushes.add(app, { id: SLUG.id, bytes: 32 * 1024 ** 3 });
  expect(() => pushes.startUpload(app)).toThrow('32 GiB');
  vi.advanceTimersByTime(12 * 3_600_000);
  expect(pushes.startUpload(app).isOver).toBe(false);
});

test('a push keeps the layers that it skipped, although another push replaces their tag', async () => {
  const { api, send } = await start();
  const { manifest, config, layers } = await push(send, 'one', 'latest');
  for (const blob of [config, ...layers]) {
    const id = digestOf(blob).slice('sha256:'.length) as BlobId;
    utimesSync(api.blobs.path(id), 0, 0);
    expect((await send('HEAD', `${WEB}/blobs/${digestOf(blob)}`)).status).toBe(200);
    expect(statSync(api.blobs.path(id)).mtimeMs).toBeGreaterThan(0);
  }
  await push(send, 'two', 'latest');
  expect((await send('PUT', `${WEB}/manifests/latest`, manifest)).status).toBe(201);
});

test('rejects a manifest whose layer no peer holds any more', async () => {
  const { api, send } = await start();
  const { manifest, layers } = await push(send, 'one');
  await api.blobs.remove(digestOf(layers[0] as Buffer).slice('sha256:'.length) as BlobId);
  expect(await failure(send('PUT', `${WEB}/manifests/latest`, manifest))).toBe('400 MANIFEST_BLOB_UNKNOWN');
});

test('reports a full disk as the reason why an upload failed', async () => {
  const { api, send } = await start();
  vi.spyOn(api.blobs, 'write').mockImplementation(async (source) => {
    await source[Symbol.asyncIterator]().next();
    throw new PlatformError('disk_full', 'No space left');
  });
  expect(await failure(send('PATCH', await open(send), Buffer.alloc(1e6)))).toBe('403 DENIED');
});

test('needs the deploy permission to push, pull and release, and operate to scale', async () => {
  const { api, app, send } = await start();
  const tokens = await everybody(api, app);
  await push(send, 'one', 'latest');
  const statuses = async (who: string) => [
    (await client(api, tokens.get(who))('GET', `${WEB}/manifests/latest`)).status,
    (await client(api, tokens.get(who))('POST', `${WEB}/blobs/uploads/`)).status,
    (await as(api, tokens.get(who) ?? '')('PATCH', '/apps/blog/formation/web', { docker_image: 'none' }))
      .status,
    (await as(api, tokens.get(who) ?? '')('PATCH', '/apps/blog/formation/web', { quantity: 2 })).status,
  ];
  expect(await statuses('deploy')).toEqual([200, 202, 404, 403]);
  expect(await statuses('operate')).toEqual([403, 403, 403, 200]);
  expect(await statuses('scope read')).toEqual([200, 403, 403, 403]);
});

test("shares another app's blob only through a mount by a user who may pull it", async () => {
  const { api, app, send } = await start();
  const deployer = client(api, (await everybody(api, app)).get('deploy'));
  await api.deployedApp('shop');
  await send('POST', `/v2/shop/web/blobs/uploads/?digest=${digestOf(BYTES)}`, BYTES);
  const mount = `${WEB}/blobs/uploads/?mount=${digestOf(BYTES)}&from=shop/web`;
  const config = { mediaType: 'text/plain', digest: digestOf(BYTES), size: BYTES.length };
  const manifest = JSON.stringify({ schemaVersion: 2, config, layers: [] });
  expect((await deployer('POST', mount)).status).toBe(202);
  expect(await failure(deployer('GET', BLOB))).toBe('404 BLOB_UNKNOWN');
  expect(await failure(deployer('PUT', `${WEB}/manifests/latest`, manifest))).toBe(
    '400 MANIFEST_BLOB_UNKNOWN',
  );
  expect((await send('POST', mount)).status).toBe(201);
  expect((await deployer('GET', BLOB)).status).toBe(200);
});

test('keeps an index with an attestation, and gives its image to clients that accept no index', async () => {
  const { api, send } = await start();
  api.localPeer.announce({ runtime: 'docker', arch: process.arch });
  const [attestation, image] = [await push(send, 'provenance'), await push(send, 'code')];
  const manifests = [
    { ...attestation.descriptor, platform: { os: 'unknown', architecture: 'unknown' } },
    { ...image.descriptor, platform: { os: 'linux', architecture: OWN_ARCHITECTURE } },
  ];
  const index = JSON.stringify({ schemaVersion: 2, mediaType: INDEX, manifests });
  await send('PUT', `${WEB}/manifests/latest`, index);
  const pull = async (accept: string) =>
    (await send('GET', `${WEB}/manifests/latest`, undefined, { accept })).text();
  expect(await pull(INDEX)).toBe(index);
  expect(await pull(image.descriptor.mediaType)).toBe(image.manifest.toString());
  const kept = () => api.blobs.list().filter((id) => blobsInReach(api.localPeer.view()).has(id));
  expect(kept()).toHaveLength(7);
  await send('DELETE', `${WEB}/manifests/${digestOf(Buffer.from(index))}`);
  expect(kept()).toEqual([]);
});

test('keeps latest and the ten newest tags, and lists them in pages', async () => {
  const { send } = await start();
  const { manifest } = await push(send, 'one', 'latest');
  for (let version = 10; version < 22; version += 1)
    await send('PUT', `${WEB}/manifests/v${version}`, manifest);
  const page = await send('GET', `${WEB}/tags/list?n=2`);
  expect(await page.json()).toEqual({ name: 'blog/web', tags: ['latest', 'v12'] });
  const next = /<(.*)>/.exec(page.headers.get('link') ?? '')?.[1] ?? '';
  expect(await (await send('GET', next)).json()).toMatchObject({ tags: ['v13', 'v14'] });
});

test('rejects bad names, digests and manifests', async () => {
  const { send } = await start();
  expect(await failure(send('POST', '/v2/blog/blobs/uploads/'))).toBe('404 NAME_UNKNOWN');
  expect(await failure(send('POST', '/v2/blog/a.b/blobs/uploads/'))).toBe('400 NAME_INVALID');
  expect(await failure(send('GET', `${WEB}/blobs/md5:1`))).toBe('400 DIGEST_INVALID');
  expect(await failure(send('GET', `${WEB}/manifests/latest`))).toBe('404 MANIFEST_UNKNOWN');
  for (const body of ['{', '{"schemaVersion":1}'])
    expect(await failure(send('PUT', `${WEB}/manifests/latest`, body))).toBe('400 MANIFEST_INVALID');
});

test('sends clients to the referrers tag, unless the app is unknown', async () => {
  const { send } = await start();
  const path = `referrers/sha256:${'0'.repeat(64)}`;
  expect(await failure(send('GET', `${WEB}/${path}`))).toBe('404 UNSUPPORTED');
  expect(await failure(send('GET', `/v2/other/web/${path}`))).toBe('404 NAME_UNKNOWN');
});
