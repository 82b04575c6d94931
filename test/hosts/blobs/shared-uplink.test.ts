import { join } from 'node:path';
import { Readable, type Duplex } from 'node:stream';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { openBlobs, type BlobStore } from '../../../agent/hosts/blobs/blob-store.ts';
import type { BlobId } from '../../../src/ids.ts';
import { eventually } from '../../helpers/eventually.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { MemoryMesh, peerId } from './memory-mesh.ts';

const log = pino({ level: 'silent' });
const OFFICE = [peerId('o1')];

/** The first letter of a name is its place. Only `o1` has the blob. */
async function openPlaces(...names: readonly string[]) {
  const [dir, mesh, stores] = [await tempDir(), new MemoryMesh(), new Map<string, BlobStore>()];
  onTestFinished(async () => {
    for (const store of stores.values()) await store[Symbol.asyncDispose]();
    await dir[Symbol.asyncDispose]();
  });
  const off = new Set<string>();
  const at = (name: string) => stores.get(name) as BlobStore;
  const places = new Map(names.map((name) => [peerId(name), peerId(name.charAt(0))]));
  for (const name of names) {
    const others = () => names.filter((other) => other !== name && !off.has(other)).map(peerId);
    const holders = (blob: BlobId) => others().filter((other) => at(other).has(blob));
    const surroundings = { places: () => places, others, holders };
    stores.set(
      name,
      await openBlobs({
        dir: join(dir.path, name),
        mesh: mesh.peer(name),
        log,
        freeBytesMin: 0,
        surroundings,
      }),
    );
  }
  const { id } = await at('o1').write(Readable.from([Buffer.alloc(1_000, 7)]));
  const crossings = () =>
    mesh.opened
      .filter((line) => /^[^o]\d>o1 blob$/.test(line))
      .map((line) => line.charAt(0))
      .sort();
  return { off, mesh, at, id, crossings, holding: () => names.filter((name) => at(name).has(id)) };
}

test('a blob enters each place once, and reaches only the hosts that need it', async () => {
  const { at, id, crossings, holding } = await openPlaces('o1', 'a1', 'a2', 'a3', 'a4', 'b1', 'b2');
  await Promise.all(['a1', 'a2', 'a2', 'b1', 'b2'].map((name) => at(name).fetch(id, OFFICE)));
  await at('a3').fetch(id, OFFICE);
  expect(crossings()).toEqual(['a', 'b']);
  expect(holding()).toEqual(['o1', 'a1', 'a2', 'a3', 'b1', 'b2']);
});

test.each([
  ['a1', 'a2'],
  ['a2', 'a1'],
])('when %s is lost with its copy, %s fetches from afar', async (lost, left) => {
  const { mesh, at, id } = await openPlaces('o1', 'a1', 'a2');
  await at(lost).fetch(id, OFFICE);
  mesh.disconnect(lost);
  await at(left).fetch(id, OFFICE);
  expect(at(left).has(id)).toBe(true);
});

test('one waiting host takes over when the fetcher gives up', async () => {
  const { mesh, at, id, crossings, holding } = await openPlaces('o1', 'o2', 'a1', 'a2', 'a3');
  const [asked, stop] = [Promise.withResolvers<Duplex>(), new AbortController()];
  mesh.peer('o2').serve('blob', (channel) => asked.resolve(channel.on('error', () => undefined)));
  const first = at('a1').fetch(id, [peerId('o2')], stop.signal);
  await asked.promise;
  const waiting = Promise.all(['a2', 'a3'].map((name) => at(name).fetch(id, OFFICE)));
  await eventually(() => mesh.opened.includes('a3>a1 blob-progress'), { withinMs: 60_000 });
  stop.abort();
  await expect(first).rejects.toThrow('Gave up');
  await waiting;
  expect(crossings()).toEqual(['a']);
  expect(holding()).toEqual(['o1', 'a2', 'a3']);
});

test.each([
  ['a1', 'a2'],
  ['a2', 'a1'],
])('%s begins a download alone, and %s waits for it after booting', async (early, late) => {
  const { off, mesh, at, id, crossings } = await openPlaces('o1', 'o2', 'a1', 'a2');
  const asked = Promise.withResolvers<Duplex>();
  mesh.peer('o2').serve('blob', (channel) => asked.resolve(channel.on('error', () => undefined)));
  off.add(late);
  const first = at(early).fetch(id, [peerId('o2')]);
  const slow = await asked.promise;
  off.clear();
  const second = at(late).fetch(id, OFFICE);
  await eventually(() => mesh.opened.includes(`${late}>${early} blob-progress`), { withinMs: 60_000 });
  slow.write('{"size":1000}\n');
  slow.end(Buffer.alloc(1_000, 7));
  await Promise.all([first, second]);
  expect(crossings()).toEqual([]);
});

test('spare copies stay in their place', async () => {
  const { at, id } = await openPlaces('o1', 'o2', 'a1');
  expect(await at('o1').replicate(id, ['a1', 'o2'].map(peerId), 2)).toEqual(['o2']);
});

test('spare copies go to one other place if no near host takes one', async () => {
  const { mesh, at, id, crossings, holding } = await openPlaces('o1', 'o2', 'a1', 'a2', 'b1');
  mesh.disconnect('o2');
  await at('o1').replicate(id, ['a1', 'b1', 'a2', 'o2'].map(peerId), 2);
  expect(holding()).toEqual(['o1', 'a1', 'a2']);
  expect(crossings()).toEqual(['a']);
});

test('a blob that all hosts need reaches every place, once', async () => {
  const { at, id, crossings, holding } = await openPlaces('o1', 'o2', 'a1', 'a2');
  await at('o1').replicate(id, ['a1', 'a2', 'o2'].map(peerId), 'all');
  expect(holding()).toEqual(['o1', 'o2', 'a1', 'a2']);
  expect(crossings()).toEqual(['a']);
});
