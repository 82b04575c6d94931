import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { LINE_BYTES_MAX, LineSplitter } from '../../../agent/dynos/runtimes/keeper/line-splitter.ts';

function split(chunks: readonly Uint8Array[]): Buffer[] {
  const lines: Buffer[] = [];
  const splitter = new LineSplitter((bytes, start, end) => {
    lines.push(Buffer.from(bytes.subarray(start, end)));
  });
  for (const chunk of chunks) splitter.push(Buffer.from(chunk));
  splitter.flush();
  return lines;
}

test('produces the same lines regardless of chunk boundaries', () => {
  const bytes = fc.uint8Array({ maxLength: 60 }).map((data) => data.map((byte) => (byte < 80 ? 10 : byte)));
  fc.assert(
    fc.property(fc.array(bytes, { maxLength: 20 }), (chunks) => {
      expect(split(chunks)).toEqual(split([Buffer.concat(chunks)]));
    }),
  );
});

test('splits text into lines and strips line endings', () => {
  expect(split([Buffer.from('one\n\ntwo\r\nth'), Buffer.from('ree')]).map(String)).toEqual([
    'one',
    '',
    'two',
    'three',
  ]);
});

test('keeps a 10,000-byte line whole and splits longer lines between characters', () => {
  const exact = 'x'.repeat(LINE_BYTES_MAX);
  expect(split([Buffer.from(`${exact}\n${exact}`), Buffer.from('\n')]).map(String)).toEqual([exact, exact]);
  for (const character of ['é', '€', '😀', 'x']) {
    const text = `a${character.repeat(30_000)}`;
    const parts = split([Buffer.from(`${text}\n`)]);
    expect(parts.map(String).join('')).toBe(text);
    expect(parts.every((part) => part.length <= LINE_BYTES_MAX && part.length > 0)).toBe(true);
  }
});

test('splits invalid UTF-8 at 10,000 bytes without losing data', () => {
  const bytes = Buffer.alloc(25_000, 0x80);
  expect(Buffer.concat(split([bytes])).equals(bytes)).toBe(true);
});
