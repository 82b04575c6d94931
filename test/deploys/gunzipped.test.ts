import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { gunzipped } from '../../agent/deploys/lib/gunzipped.ts';

test.for(['', 'x', 'some text'])(
  'reads "%s", compressed or not, when it arrives byte by byte',
  async (content) => {
    for (const bytes of [Buffer.from(content), gzipSync(content)]) {
      const source = Readable.from([...bytes].map((byte) => Buffer.of(byte)));
      expect(await text(await gunzipped(source))).toBe(content);
    }
  },
);
