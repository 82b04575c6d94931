import { expect, test } from 'vitest';
import { LogWriter } from '../../../agent/network/router/logs/log-writer.ts';
import type { AppId, PeerId } from '../../../src/ids.ts';
import { unpackLines } from '../../../src/monitoring/logs/packed-lines.ts';
import { LogPage, parsePage } from '../../../src/monitoring/logs/page.ts';

const [BLOG, SHOP] = ['blog', 'shop'] as [AppId, AppId];

function batchesOf(lines: readonly (readonly [AppId, number, string])[]): Buffer[] {
  const batches: Buffer[] = [];
  const writer = new LogWriter((batch) => batches.push(Buffer.from(batch)));
  for (const line of lines) writer.write(...line);
  writer.flush();
  return batches;
}

test('keeps the app, time and text of each line across batches', () => {
  const lines = Array.from(
    { length: 3_000 },
    (_, at) => [at % 7 < 4 ? BLOG : SHOP, Math.floor(at / 5), `${at} ${'é🌲'.repeat(at % 50)}`] as const,
  );
  const batches = batchesOf(lines);
  expect(batches.length).toBeGreaterThan(2);
  expect(batches.flatMap(unpackLines).map(({ app, timeUs, text }) => [app, timeUs / 1_000, text])).toEqual(
    lines,
  );
});

test("a client's text cannot end a field or a batch, or name another app", () => {
  const [batch = Buffer.alloc(0)] = batchesOf([[BLOG, 1, 'a\t\x011000 shop\tb\n']]);
  expect(batch.indexOf('\n')).toBe(batch.length - 1);
  expect(unpackLines(batch).map(({ app, text }) => [app, text])).toEqual([
    [BLOG, String.raw`a\t\x011000 shop\tb\n`],
  ]);
});

test('splits a line of over 10,000 bytes, even at the end of a batch', () => {
  const text = 'é'.repeat(12_000);
  const texts = batchesOf(Array.from({ length: 20 }, () => [BLOG, 1, text]))
    .flatMap(unpackLines)
    .map((line) => line.text);
  expect(texts).toHaveLength(60);
  expect(texts.join('')).toBe(text.repeat(20));
});

test('a page stores a packed line like any other', () => {
  const page = new LogPage(Buffer.alloc(0));
  for (const line of batchesOf([[BLOG, 5, 'é🌲']]).flatMap(unpackLines)) page.add(1, line);
  expect(parsePage(page.bytes, BLOG, 'a' as PeerId, 0).toArray()).toEqual([
    { app: BLOG, peer: 'a', seq: 1, timeUs: 5_000, source: 'heroku', process: 'router', text: 'é🌲' },
  ]);
});
