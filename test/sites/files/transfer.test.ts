import { hash } from 'node:crypto';
import { once } from 'node:events';
import { readdir, readFile, rm, stat, utimes } from 'node:fs/promises';
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { openBlobs } from '../../../agent/hosts/blobs/blob-store.ts';
import type { FileParts } from '../../../agent/sites/files/parts.ts';
import { AgentSiteFiles } from '../../../agent/sites/files/site-files.ts';
import type { BlobId } from '../../../src/ids.ts';
import type { LinkAnswer } from '../../../src/interfaces/site-links.ts';
import type { SiteLink } from '../../../src/ledger/sites/site-types.ts';
import { fileService } from '../../../src/sites/files/file-service.ts';
import type { SiteFile } from '../../../src/sites/files/shipment.ts';
import { MemoryMesh } from '../../hosts/blobs/memory-mesh.ts';
import { rot } from '../../helpers/rot.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { appTar, noise } from './contents.ts';

const log = pino({ level: 'silent' });
const { signal } = new AbortController();
const linkOf = (id: string, side: SiteLink['side']): SiteLink => ({ id, name: id, purpose: 'apps', side });

/** An office and the site "leeds". Each request gets a socket that counts its bytes and can be cut. */
async function openChain() {
  const parts = new AsyncDisposableStack();
  onTestFinished(() => parts.disposeAsync());
  const dir = parts.use(await tempDir()).path;
  const server = parts.use(createServer({ allowHalfOpen: true }).listen(join(dir, 'link')));
  const uplink = { bytes: 0, requests: 0, cutAfter: Infinity };
  const ordered: SiteFile[] = [];
  let answer: (request: unknown, link: SiteLink) => Promise<LinkAnswer<object>>;
  async function open(site: string, _service: unknown, request: unknown) {
    uplink.requests += 1;
    uplink.bytes += JSON.stringify(request).length;
    const { reply, stream } = await answer(fileService.request.parse(request), linkOf(site, 'office'));
    const channel = connect({ path: join(dir, 'link'), allowHalfOpen: true });
    const [far] = (await once(server, 'connection')) as [Socket];
    const write = far.write.bind(far);
    far.write = (bytes: Buffer) => {
      const passed = bytes.subarray(0, uplink.cutAfter - uplink.bytes);
      uplink.bytes += passed.length;
      if (passed.length === bytes.length) return write(bytes);
      far.end(passed);
      return true;
    };
    void stream!(far).finally(() => far.destroy());
    return { reply, channel };
  }
  async function start(side: SiteLink['side']) {
    const mesh = new MemoryMesh().peer(side);
    const blobs = parts.use(await openBlobs({ dir: join(dir, side, 'blobs'), mesh, log, freeBytesMin: 0 }));
    const folder = join(dir, side, 'site-files');
    const serve = (_service: unknown, handler: typeof answer) => side === 'office' && (answer = handler);
    const siteLinks = { open, serve, reportWith: () => {} };
    const localPeer = { view: () => ({ sites: { links: new Map([['leeds', linkOf('leeds', side)]]) } }) };
    const all = {
      folder,
      blobs,
      siteLinks,
      localPeer,
      log,
      closing: signal,
      holders: () => [],
      others: () => [],
    };
    const files = new AgentSiteFiles(all as unknown as FileParts);
    files.namedBy(({ id }) => (id === 'leeds' ? ordered : []));
    return { blobs, files, folder };
  }
  const chain = {
    office: await start('office'),
    site: await start('site'),
    start,
    ordered,
    async order(content: Buffer, stored: Buffer = zstdCompressSync(content)) {
      const { id } = await chain.office.blobs.write(Readable.from([stored]));
      const file = await chain.office.files.describeBlob(id, stored !== content, signal);
      expect(file.sum).toBe(hash('sha256', content));
      ordered.push(file);
      return file;
    },
    async fetch(file: SiteFile, { similar = [] as BlobId[], cutAfter = Infinity } = {}) {
      Object.assign(uplink, { bytes: 0, requests: 0, cutAfter });
      const { id } = await chain.site.files.fetchBlob('leeds', file, similar, signal);
      const stored = await readFile(chain.site.blobs.path(id));
      expect(hash('sha256', file.isPacked ? zstdDecompressSync(stored) : stored)).toBe(file.sum);
      return { id, ...uplink };
    },
  };
  return chain;
}

test('one changed line in 30 MB costs three requests and under 50 KB', async () => {
  const chain = await openChain();
  expect((await chain.fetch(await chain.order(await appTar(30, 'one')))).bytes).toBeLessThan(31_000_000);
  const second = await chain.fetch(await chain.order(await appTar(30, 'a longer line'.repeat(50))));
  expect(second.requests).toBe(3);
  expect(second.bytes).toBeLessThan(50_000);
});

test('reuses the files of a layer in which all times have changed', async () => {
  const chain = await openChain();
  await chain.fetch(await chain.order(await appTar(3, 'one')));
  expect((await chain.fetch(await chain.order(await appTar(3, 'one', new Date(1e12))))).bytes).toBeLessThan(
    15_000,
  );
});

test('needs no uplink for content that it has, even on a host that did not download it', async () => {
  const chain = await openChain();
  const file = await chain.order(await appTar(1, 'one'));
  const { id } = await chain.fetch(file);
  chain.site = await chain.start('site');
  expect(await chain.fetch(file)).toMatchObject({ id, requests: 0 });
  await rm(chain.site.folder, { recursive: true });
  chain.site = await chain.start('site');
  expect(await chain.fetch(file, { similar: [id] })).toMatchObject({ id, requests: 0 });
  expect((await chain.fetch(await chain.order(await appTar(1, 'two')))).bytes).toBeLessThan(50_000);
});

test('continues after a cut and a restart of both sides, and repairs what a power cut damaged', async () => {
  const chain = await openChain();
  const file = await chain.order(await appTar(6, 'one'));
  await expect(chain.fetch(file, { cutAfter: 5_000_000 })).rejects.toThrow('the link was cut');
  expect(chain.site.blobs.list()).toEqual([]);
  for (const name of await readdir(chain.site.folder)) await rot(join(chain.site.folder, name));
  chain.site = await chain.start('site');
  chain.office = await chain.start('office');
  expect((await chain.fetch(file)).bytes).toBeLessThan(2_200_000);
  expect((await readdir(chain.site.folder)).join()).not.toContain('draft');
});

test('a newer release uses the unfinished download of an older one', async () => {
  const chain = await openChain();
  const older = await chain.order(await appTar(6, 'one'));
  await expect(chain.fetch(older, { cutAfter: 5_000_000 })).rejects.toThrow('the link was cut');
  expect((await chain.fetch(await chain.order(await appTar(6, 'two')))).bytes).toBeLessThan(2_200_000);
});

test('sends plain, empty and repetitive files, and archives of several frames', async () => {
  const chain = await openChain();
  const plain = noise('plain', 70_000);
  const file = await chain.order(plain, plain);
  const both = await Promise.all([chain.fetch(file), chain.fetch(file)]);
  expect(both).toMatchObject([{ id: file.blob }, { id: file.blob, requests: 3 }]);
  await chain.fetch(await chain.order(Buffer.alloc(0)));
  for (const bytes of [3e6, 5e6]) await chain.fetch(await chain.order(Buffer.alloc(bytes)));
  const frame = zstdCompressSync(plain);
  await chain.fetch(await chain.order(Buffer.concat([plain, plain]), Buffer.concat([frame, frame])));
});

test("refuses a file that only another site's order names", async () => {
  const chain = await openChain();
  const file = await chain.order(await appTar(1, 'one'));
  await expect(chain.site.files.fetchBlob('york', file, [], signal)).rejects.toMatchObject({
    code: 'forbidden',
  });
});

test('stores nothing if the content is not what the order names', async () => {
  const chain = await openChain();
  const wrong = { ...(await chain.order(await appTar(1, 'one'))), sum: '0'.repeat(64) };
  chain.ordered.push(wrong);
  await expect(chain.fetch(wrong)).rejects.toThrow('does not have the hash that the order names');
  expect(chain.site.blobs.list()).toEqual([]);
});

test("recovers from damage to the office's pack and to the site's older release", async () => {
  const chain = await openChain();
  const file = await chain.order(await appTar(2, 'one'));
  await expect(chain.fetch(file, { cutAfter: 20_000 })).rejects.toThrow('the link was cut');
  await rot(join(chain.office.folder, `${file.sum}.pack`));
  await expect(chain.fetch(file)).rejects.toThrow('will be made again');
  await rot(chain.site.blobs.path((await chain.fetch(file)).id));
  await chain.fetch(await chain.order(await appTar(2, 'two')));
});

test('does not describe a damaged blob', async () => {
  const { office } = await openChain();
  const { id } = await office.blobs.write(Readable.from([zstdCompressSync(noise('a', 9_000))]));
  await rot(office.blobs.path(id));
  await expect(office.files.describeBlob(id, true, signal)).rejects.toThrow('is damaged');
});

test('keeps files while an order names them, and then removes them', async () => {
  const chain = await openChain();
  const { office, site } = chain;
  const { id } = await chain.fetch(await chain.order(noise('whole', 100_000)));
  const unfinished = await chain.order(noise('unfinished', 100_000));
  await expect(chain.fetch(unfinished, { cutAfter: 20_000 })).rejects.toThrow('the link was cut');
  const earlier = new Date(Date.now() - 3 * 24 * 3_600_000);
  const left = async ({ folder, files }: typeof site): Promise<string[]> => {
    for (const name of await readdir(folder)) await utimes(join(folder, name), earlier, earlier);
    await files.collect();
    return [...new Set((await readdir(folder)).flatMap((name) => name.split('.')[1] ?? []))].sort();
  };
  await utimes(site.blobs.path(id), 0, 0);
  expect(await left(site)).toEqual(['draft', 'draft-list', 'list']);
  expect((await stat(site.blobs.path(id))).mtimeMs).toBeGreaterThan(earlier.getTime());
  expect(await left(office)).toEqual(['frames', 'list', 'pack']);
  chain.ordered.length = 0;
  await site.blobs.remove(id);
  expect(await left(site)).toEqual([]);
  expect(await left(office)).toEqual(['list']);
});
