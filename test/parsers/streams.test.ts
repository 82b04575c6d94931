import { Duplex, PassThrough, Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { zstdCompressSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { restoreKeys } from '../../agent/data/databases/redis/redis-dump.ts';
import { replayDump } from '../../agent/data/databases/redis/redis-replay.ts';
import { readPacks, writePacks } from '../../agent/lib/archives/op-packs.ts';
import { splitAtFrames } from '../../agent/lib/archives/zstd-frames.ts';
import { readHead } from '../../agent/lib/peer-service/read-head.ts';
import { Wire } from '../../agent/data/live-copy-engine/wire.ts';
import { Frames } from '../../agent/dynos/runtimes/docker/output/frames.ts';
import { readTar } from '../../src/deploys/builds/read-tar.ts';
import { DUMP_END, DUMP_START } from '../../src/data/databases/redis-dump.ts';
import { tarBelow } from '../../src/data/databases/tar-below.ts';
import { FrameReader, writeFrame } from '../../src/network/routing/published/datagram-frames.ts';
import { tarOf } from '../deploys/builds/tar-of.ts';
import { bytes, chunksOf, cuts, damaged, orRefusal, SEEDED } from './inputs.ts';

const TAR = tarOf([
  { path: 'pax', type: 'x', body: '12 path=a/b\n' },
  { path: 'a', body: 'text' },
]);
const payloads = fc.array(bytes, { maxLength: 4 });
const streamOf = (whole: Buffer, places: readonly number[]) => Readable.from(chunksOf(whole, places));

test('datagrams between routers survive any chunking', () => {
  fc.assert(
    fc.property(
      fc.array(fc.record({ flow: fc.nat(2 ** 32 - 1), kind: fc.nat(255), data: bytes })),
      cuts,
      (frames, places) => {
        const whole = Buffer.concat(frames.map(({ flow, kind, data }) => writeFrame(flow, kind, data)));
        const reader = new FrameReader();
        expect(chunksOf(whole, places).flatMap((chunk) => reader.read(chunk))).toEqual(frames);
      },
    ),
    SEEDED,
  );
});

test("Docker's output survives any chunking", () => {
  fc.assert(
    fc.property(payloads, cuts, (sent, places) => {
      const read: Buffer[] = [];
      const frames = new Frames((data) => void read.push(Buffer.from(data)));
      const whole = Buffer.concat(
        sent.flatMap((data) => [Buffer.of(1, 0, 0, 0, 0, 0, 0, data.length), data]),
      );
      for (const chunk of chunksOf(whole, places)) frames.push(chunk);
      expect(read).toEqual(sent);
    }),
    SEEDED,
  );
});

test("the first line of a peer's request leaves the following bytes unread", async () => {
  await fc.assert(
    fc.asyncProperty(fc.string({ unit: 'binary' }), bytes, cuts, async (text, rest, places) => {
      const whole = Buffer.concat([Buffer.from(`${JSON.stringify({ text })}\n`), rest]);
      const channel = streamOf(whole, places).pipe(new PassThrough());
      expect(await readHead(channel, 200_000)).toEqual({ text });
      expect(await buffer(channel)).toEqual(rest);
    }),
    SEEDED,
  );
});

test('a first line may arrive byte by byte', async () => {
  const text = 'abc'.repeat(100);
  const channel = new PassThrough();
  const head = readHead(channel, 200_000);
  for (const byte of Buffer.from(`${JSON.stringify(text)}\n`)) {
    channel.write(Buffer.of(byte));
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect(await head).toBe(text);
});

test("a live copy's messages survive any chunking, and garbage closes its channel", async () => {
  await fc.assert(
    fc.asyncProperty(payloads, cuts, bytes, async (sent, places, garbage) => {
      const written: Buffer[] = [];
      const channel = new Duplex({
        read() {},
        write(chunk: Buffer, _, done) {
          written.push(chunk);
          done();
        },
      });
      const wire = new Wire(channel, 'attic');
      for (const data of sent) await wire.send({ tag: 'data', part: 0 }, data);
      for (const chunk of chunksOf(Buffer.concat(written), places)) channel.push(chunk);
      for (const data of sent) expect(Buffer.concat((await wire.receive()).pieces)).toEqual(data);
      channel.push(Buffer.concat([Buffer.of(0, 0, 0, garbage.length, 0, 0, 0, 0), garbage]));
      await expect(wire.receive()).rejects.toBeInstanceOf(Error);
      expect(channel.destroyed).toBe(true);
    }),
    SEEDED,
  );
});

test('packs of ops survive any chunking, and a truncated one is refused', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(fc.uint8Array()), cuts, async (ops, places) => {
      const whole = await buffer(writePacks(Readable.from([ops, ops])));
      expect(await Array.fromAsync(readPacks(streamOf(whole, places)))).toEqual([ops, ops]);
      await expect(Array.fromAsync(readPacks(streamOf(whole.subarray(0, -1), places)))).rejects.toThrow(
        'ended inside',
      );
    }),
    SEEDED,
  );
});

test('splits zstd at the end of each frame, and loses no byte of a damaged one', async () => {
  await fc.assert(
    fc.asyncProperty(bytes, damaged(zstdCompressSync('layer')), cuts, async (data, rest, places) => {
      const first = zstdCompressSync(data);
      const whole = Buffer.concat([first, rest]);
      const pieces = await Array.fromAsync(splitAtFrames(streamOf(whole, places)));
      expect(Buffer.concat(pieces)).toEqual(whole);
      expect(pieces.map((_, at) => Buffer.concat(pieces.slice(0, at + 1)).length)).toContain(first.length);
    }),
    SEEDED,
  );
});

/** The commands that a restore would send to Redis. */
const commandsOf = (restore: typeof replayDump) => async (dump: Readable) => {
  const commands: string[] = [];
  const send = (...words: readonly unknown[]) => Promise.resolve(commands.push(words.join(' ')));
  await restore({ send, sendBytes: send }, dump);
  return commands;
};
const command = (...words: string[]) =>
  `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;

test.each<[string, Buffer, (source: Readable) => Promise<unknown>]>([
  [
    'source archive',
    TAR,
    (source) => Array.fromAsync(readTar(source), async ({ path, content }) => [path, await buffer(content)]),
  ],
  ['base backup', TAR, async (source) => (await buffer(tarBelow('data', source))).toString('hex')],
  [
    'dump of Redis keys',
    Buffer.from(`kith redis dump 1\n\0\0\0\x01k${'\0'.repeat(11)}\x01v\xff\xff\xff\xff`, 'latin1'),
    commandsOf(restoreKeys),
  ],
  [
    'dump of Redis commands',
    Buffer.from(command('ECHO', DUMP_START) + command('SET', 'k', 'v') + command('ECHO', DUMP_END)),
    commandsOf(replayDump),
  ],
])('a damaged %s gives the same result or refusal in any chunks', async (_, valid, read) => {
  expect(await read(streamOf(valid, []))).not.toHaveLength(0);
  await fc.assert(
    fc.asyncProperty(damaged(valid), cuts, async (sent, places) => {
      expect(await orRefusal(() => read(streamOf(sent, places)))).toEqual(
        await orRefusal(() => read(streamOf(sent, []))),
      );
    }),
    SEEDED,
  );
});
