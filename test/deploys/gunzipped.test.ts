import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setImmediate } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { gunzipped } from '../../outside/gunzipped.ts';

test.for(['', 'x', 'some text'])(
  'reads "%s", compressed or not, when it arrives byte by byte',
  async (content) => {
    for (const bytes of [Buffer.from(content), gzipSync(content)]) {
      const source = Readable.from([...bytes].map((byte) => Buffer.of(byte)));
      expect(await text(await gunzipped(source))).toBe(content);
    }
  },
);

test('raises no stray error if the source closes within the padding after the compressed data', async () => {
  const source = new PassThrough();
  source.write(Buffer.concat([gzipSync('x'), Buffer.alloc(512)]));
  expect(await text(await gunzipped(source))).toBe('x');
  source.destroy();
  await setImmediate();
});
