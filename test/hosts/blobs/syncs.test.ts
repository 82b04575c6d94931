import { stat, writeFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { LastDumps } from '../../../agent/data/addons/last-dumps.ts';
import { BlobFiles } from '../../../agent/hosts/blobs/blob-files.ts';
import { openBlobs } from '../../../agent/hosts/blobs/blob-store.ts';
import { releaseSlug } from '../../../agent/deploys/builds/release-slug.ts';
import { recordBuild } from '../../../agent/deploys/builds/record-build.ts';
import { bringSlug } from '../../../agent/sites/apps/bring-slug.ts';
import { SLUG } from '../../api/slug.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';
import { B, C, volumeStage } from '../../data/volumes/volume-stage.ts';
import { MemoryMesh, peerId } from './memory-mesh.ts';
import { PacedFile } from '../../../agent/lib/files/paced-file.ts';
import { BULK_BYTES } from '../../../src/lib/limits/pace.ts';

const log = pino({ level: 'silent' });
const { signal } = new AbortController();

async function openTwo(disk: WatchedDisk) {
  const mesh = new MemoryMesh();
  const open = async (name: string) => {
    const store = await openBlobs({ dir: disk.at(name), mesh: mesh.peer(name), log, freeBytesMin: 0 });
    onTestFinished(() => store[Symbol.asyncDispose]());
    return store;
  };
  await open('there');
  return { blobs: await open('here'), others: () => [peerId('there')] };
}

test('a blob is synced before it gets its name, and its name before the answer', async () => {
  const disk = new WatchedDisk();
  const put = async () => {
    const { files } = await BlobFiles.open(disk.at('blobs'), 0);
    const draft = await files.create();
    await draft.write(Buffer.from('slug'));
    await draft.commit();
  };
  expect(await disk.steps(put)).toEqual(['mkdir blobs', 'sync .', 'replace blobs/*']);
});

test('the last dump of an add-on is durable on two hosts before it counts', async () => {
  const disk = new WatchedDisk();
  const dumps = new LastDumps({ ...(await openTwo(disk)), holders: () => [], log });
  expect(await disk.steps(() => dumps.store(Readable.from([Buffer.from('rows')]), signal))).toEqual([
    'replace here/*',
    'replace there/*',
  ]);
});

test('a slug is durable on another host before its release', async () => {
  const disk = new WatchedDisk();
  const { blobs, others } = await openTwo(disk);
  const { id } = await blobs.write(Readable.from(['slug']));
  const parts = {
    blobs,
    peersForReplication: others,
    localPeer: { command: () => Promise.reject(new Error('released')) },
  } as never;
  const release = () =>
    releaseSlug(parts, { id, source: null } as never, { version: null } as never, () => {}, signal);
  expect(await disk.steps(() => expect(release()).rejects.toThrow('released'))).toEqual(['replace there/*']);
});

test("a build's output is copied before the build is recorded", async () => {
  const disk = new WatchedDisk();
  const parts = {
    localPeer: { command: async () => disk.note('record') },
    blobs: { write: async () => SLUG, replicate: () => disk.syncElsewhere('output') },
    peersForReplication: () => [B],
  };
  const build = { request: {}, output: { bytes: () => Buffer.from('a line') }, outcome: {} };
  expect(await disk.steps(() => recordBuild(parts as never, build as never))).toEqual([
    'sync output',
    'record',
  ]);
});

test("a site's slug is staged only once every host has stored it", async () => {
  const { ledger, parts } = volumeStage();
  const bring = (stored: readonly string[]) => {
    const blobs = { fetch: async () => {}, replicate: async () => stored };
    const siteFiles = { fetchSlug: async () => ({ slug: SLUG, variants: [] }) };
    const step = { app: { ...ledger.app(), ordered: {} }, order: { config: {} } };
    return bringSlug(
      { ...parts, blobs, siteFiles, holders: () => [] } as never,
      step as never,
      parts.closing,
    );
  };
  await expect(bring([B])).rejects.toThrow('has not stored');
  expect((await bring([B, C])).slug).toBe(SLUG);
});

test.for([
  [BULK_BYTES, ['all'], false],
  [2 * BULK_BYTES, ['all'], true],
  [2 * BULK_BYTES, ['all', 'none'], false],
] as const)('fetches %i bytes for the callers %j, in steps: %s', async ([bytes, pacings, hasSteps]) => {
  const disk = new WatchedDisk();
  const { blobs, others } = await openTwo(disk);
  const { id } = await blobs.write(Readable.from([Buffer.alloc(bytes, 'a slug.')]));
  await blobs.replicate(id, others(), 1);
  await blobs.remove(id);
  const steps = await disk.steps(() =>
    Promise.all(pacings.map((each) => blobs.fetch(id, others(), signal, each))),
  );
  expect(steps.includes('sync here/tmp-*')).toBe(hasSteps);
  expect(await blobs.verify(id)).toBe(true);
});

test('a step that fails ends the write', async () => {
  const disk = new WatchedDisk();
  disk.failing = 'draft';
  const content = new PacedFile(disk.at('draft')).slices(Buffer.alloc(2 * BULK_BYTES));
  await disk.steps(() => expect(writeFile(disk.at('draft'), content)).rejects.toThrow('EIO'));
  expect((await stat(disk.at('draft'))).size).toBe(BULK_BYTES);
});
