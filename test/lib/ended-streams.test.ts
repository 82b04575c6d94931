import { once } from 'node:events';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { sealStream, unsealStream } from '../../outside/age.ts';
import { joined, peek } from '../../src/lib/collections/peek.ts';

type Chunks = AsyncIterable<Uint8Array>;

async function* endless(): Chunks {
  for (;;) yield Buffer.alloc(70_000);
}

async function rejoined(): Promise<Chunks> {
  const { head, tail } = await peek(endless(), 1);
  return joined(head, tail);
}

test.each<[string, () => Chunks | Promise<Chunks>]>([
  ['a stream that was peeked at', rejoined],
  ['a backup that is being sealed', () => sealStream(endless(), 'secret', 1)],
  ['a backup that is being opened', () => unsealStream(sealStream(endless(), 'secret', 1), 'secret')],
])('%s fails with the reason for which it was ended', async (_, open) => {
  const stream = Readable.from(await open(), { objectMode: false });
  const reason = new Error('The disk is full');
  let count = 0;
  stream.on('data', () => (count += 1) === 6 && stream.destroy(reason));
  expect(await once(stream, 'error')).toEqual([reason]);
});
