import { createHash } from 'node:crypto';
import { constants, gunzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { CompressedBody } from '../../../agent/network/router/compression/compressed-body.ts';
import { GzipWriter } from '../../../agent/network/router/compression/gzip-writer.ts';
import { CompressionBudget } from '../../../src/network/routing/compression/compression-budget.ts';

const NOISE = createHash('shake256', { outputLength: 300_000 }).update('seed').digest();
const TEXT = Buffer.from(Array.from({ length: 30_000 }, (_, at) => `Row ${at}, `).join(''));
const RUNS = { numRuns: 30, seed: 47 };

const pieces = fc.array(
  fc
    .tuple(fc.constantFrom(NOISE, TEXT), fc.oneof(fc.nat(3_000), fc.nat(300_000)))
    .map(([source, bytes]) => source.subarray(0, bytes)),
  { maxLength: 4 },
);

function budgetOf(compressionBurstMs: number, compressionShare = 0): CompressionBudget {
  return new CompressionBudget({ compressionBurstMs, compressionShare, compressionsMax: 1 });
}

/** Feeds a body with a length through borrowed memory. Returns what the client gets. */
function relay(reads: readonly Buffer[]): { readonly isGzip: boolean; readonly sent: readonly Buffer[] } {
  const budget = budgetOf(Infinity);
  expect(budget.enter(0)).toBe(true);
  const sent: Buffer[] = [];
  let start: 'none' | 'plain' | 'gzip' = 'none';
  const body = new CompressedBody(Buffer.concat(reads).length, budget, 0, {
    startPlain(received) {
      start = 'plain';
      sent.push(...received);
    },
    startGzip: () => void (start = 'gzip'),
    send: (content) => void sent.push(content),
  });
  const has = (wanted: string): boolean => start === wanted;
  for (const read of reads) {
    const borrowed = Buffer.from(read);
    if (has('plain')) sent.push(read);
    else body.push(borrowed);
    borrowed.fill(0);
  }
  body.end();
  expect([budget.enter(0), budget.enter(0)]).toEqual([true, false]);
  return { isGzip: has('gzip'), sent };
}

test('every piece can be decoded at once, also after the budget is spent', () => {
  const check = (contents: Buffer[], spentAt: number): void => {
    const budget = budgetOf(1e9);
    const writer = new GzipWriter(budget);
    const out: Buffer[] = [];
    for (const [at, content] of contents.entries()) {
      if (at === spentAt) budget.spend(1e9);
      const piece = writer.write(content, false);
      out.push(piece);
      if (at >= spentAt) expect(piece.length).toBeGreaterThanOrEqual(content.length);
      const decoded = gunzipSync(Buffer.concat(out), { finishFlush: constants.Z_SYNC_FLUSH });
      expect(decoded.equals(Buffer.concat(contents.slice(0, at + 1)))).toBe(true);
    }
    out.push(writer.write(Buffer.alloc(0), true));
    expect(gunzipSync(Buffer.concat(out)).equals(Buffer.concat(contents))).toBe(true);
  };
  fc.assert(fc.property(pieces, fc.nat(4), check), RUNS);
});

test('a body with a length arrives whole, and never grows', () => {
  const check = (reads: readonly Buffer[]): boolean => {
    const { isGzip, sent } = relay(reads);
    const [original, received] = [Buffer.concat(reads), Buffer.concat(sent)];
    expect((isGzip ? gunzipSync(received) : received).equals(original)).toBe(true);
    const framingBytes = isGzip ? 10 * sent.length + 80 : 0;
    expect(received.length + framingBytes).toBeLessThanOrEqual(original.length);
    return isGzip;
  };
  fc.assert(
    fc.property(pieces, (reads) => void check(reads.filter(({ length }) => length > 0))),
    RUNS,
  );
  const drops = Array.from({ length: 3_000 }, (_, at) => NOISE.subarray(40_000 + at, 40_001 + at));
  expect(check([TEXT.subarray(0, 8_000), NOISE.subarray(0, 25_000), ...drops])).toBe(true);
});

test('spent time comes back at its share, up to the burst', () => {
  const budget = budgetOf(100, 0.25);
  budget.spend(150);
  expect([budget.enter(199), budget.hasTime(201), budget.hasTime(1e6)]).toEqual([false, true, true]);
  budget.spend(100);
  expect(budget.hasTime(1e6)).toBe(false);
});
