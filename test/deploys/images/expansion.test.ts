import { execFileSync } from 'node:child_process';
import { closeSync, ftruncateSync, openSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { storeLayer } from '../../../agent/deploys/lib/image-layers.ts';
import { RoomKeeper } from '../../../agent/lib/files/keep-room.ts';
import { Expansion } from '../../../src/deploys/images/expansion.ts';
import { TarMeter } from '../../../src/lib/images/tar-meter.ts';
import { digestOf } from '../../helpers/images.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { FileBlobs } from '../../api/file-blobs.ts';

const MIB = 1024 ** 2;
const GIB = 1024 ** 3;
const [A, B] = [digestOf(Buffer.from('a')), digestOf(Buffer.from('b'))];

/** A tar with a small file of a long name, then the same sparse file under two names. */
async function sparseTar(bytes: number, ...flags: string[]): Promise<Buffer> {
  await using dir = await tempDir();
  const small = 'n'.repeat(150);
  writeFileSync(join(dir.path, small), 'x');
  for (const name of ['one', 'two']) {
    const fd = openSync(join(dir.path, name), 'w');
    // More pieces than the header of GNU's old format can list.
    for (let piece = 0; piece < 30; piece += 1) writeSync(fd, 'x', piece * MIB);
    ftruncateSync(fd, bytes);
    closeSync(fd);
  }
  return execFileSync('tar', ['-cS', ...flags, '-C', dir.path, small, 'one', 'two'], { maxBuffer: 64 * MIB });
}

test.for([
  '--format=gnu',
  '--format=pax --sparse-version=0.0',
  '--format=pax --sparse-version=0.1',
  '--format=pax',
])('counts the holes of sparse files from tar %s, however the stream is split', async (flags) => {
  const tar = await sparseTar(10 * GIB, ...flags.split(' '));
  for (const step of [tar.length, 512, 77]) {
    const meter = new TarMeter();
    for (let at = 0; at < tar.length; at += step) meter.add(tar.subarray(at, at + step));
    expect(meter.tarBytes).toBe(tar.length);
    expect(Math.round(meter.diskBytes / MIB)).toBe(20 * 1024);
  }
});

function header(type: string, bytes: number, name = 'x'): Buffer {
  const block = Buffer.alloc(512);
  block.write(name);
  block.write(bytes.toString(8), 124);
  block.write(`        ${type}`, 148);
  const sum = block.reduce((all, byte) => all + byte, 0);
  block.write(sum.toString(8), 148);
  return block;
}

function record(type: string, text: string): Buffer {
  return Buffer.concat([header(type, text.length), Buffer.from(text.padEnd(512, '\0'))]);
}

test.for<[string, readonly Buffer[]]>([
  [
    'a pax size that a global record cancels',
    [record('x', '16 size=1000000\n'), header('g', 0), header('0', 0)],
  ],
  ['a pax size of -0', [record('x', '11 size=-0\n'), header('0', MIB)]],
  ['an old folder with a size', [header('\0', MIB, 'a/')]],
  ['an old folder with a pax name', [record('x', '11 path=a/\n'), header('\0', MIB)]],
  ['an old folder with a long name', [record('L', 'a/\0'), header('\0', MIB)]],
  ['an old file', [record('\0', 'text')]],
])('still counts the files after %s', async ([, start]) => {
  const meter = new TarMeter();
  meter.add(Buffer.concat([...start, await sparseTar(GIB)]));
  expect(Math.round(meter.diskBytes / GIB)).toBe(2);
});

test('refuses a layer that Docker would decompress once more', async () => {
  await using dir = await tempDir();
  const blobs = new FileBlobs(dir.path);
  const tar = await sparseTar(5 * GIB);
  const others = ['425a6839', 'fd377a585a00', '5f2a4d1800000000'].map((hex) => Buffer.from(hex, 'hex'));
  for (const inner of [gzipSync(tar), zstdCompressSync(tar), ...others]) {
    await expect(storeLayer(Readable.from([gzipSync(inner)]), digestOf(inner), blobs)).rejects.toThrow(
      'is compressed twice',
    );
  }
  expect(blobs.list()).toEqual([]);
});

test('stores a small layer that unpacks to 1 GiB with a warning, and nothing of one past the limit', async () => {
  await using dir = await tempDir();
  const blobs = new FileBlobs(dir.path);
  const huge = await sparseTar(5 * GIB);
  await expect(storeLayer(Readable.from([gzipSync(huge)]), digestOf(huge), blobs)).rejects.toThrow(
    /plus 8 GiB/,
  );
  expect(blobs.list()).toEqual([]);
  const large = await sparseTar(GIB / 2);
  const expansion = new Expansion([digestOf(large)]);
  await storeLayer(Readable.from([gzipSync(large)]), digestOf(large), blobs, expansion);
  expect(expansion.warnings()).toEqual([expect.stringContaining('from 1 KiB to 1024 MiB')]);
});

test('accepts large layers of an ordinary ratio without a warning, up to 64 GiB', () => {
  const expansion = new Expansion([A, B]);
  for (const diff of [A, B]) expansion.note(diff, { packedBytes: 12 * GIB, diskBytes: 40 * GIB });
  expect(expansion.warnings()).toEqual([]);
  expect(() => expansion.note(A, { packedBytes: 20 * GIB, diskBytes: 65 * GIB })).toThrow('limit of 64 GiB');
});

test('adds up the layers of an image, and counts a repeated layer again', () => {
  const size = { packedBytes: MIB, diskBytes: 5 * GIB };
  const expansion = new Expansion([A, B]);
  expansion.note(A, size);
  expect(() => expansion.note(B, size)).toThrow('plus 8 GiB');
  expect(() => new Expansion([A, A]).note(A, size)).toThrow('plus 8 GiB');
});

test('unpacking stops before it uses up the reserve of the disk', async () => {
  await using dir = await tempDir();
  const chunks = Array.from({ length: 20 }, () => Buffer.alloc(MIB));
  const pass = (reserveMiB: number): Promise<unknown[]> =>
    Readable.from(chunks).pipe(new RoomKeeper(dir.path, reserveMiB).stream()).toArray();
  await expect(pass(1)).resolves.not.toEqual([]);
  await expect(pass(2 ** 40)).rejects.toMatchObject({ code: 'disk_full' });
});
