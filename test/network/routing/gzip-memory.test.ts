import { expect, test } from 'vitest';
import { gzipKey, GzipMemory } from '../../../src/network/routing/compression/gzip-memory.ts';

const GZIP = Buffer.from('compressed');

test('keeps a body from its second time on, and only for the same bytes', () => {
  const memory = new GzipMemory();
  const page = Buffer.from('page');
  memory.offer('a', page, GZIP);
  expect(memory.find('a', page)).toBe(null);
  memory.offer('a', page, GZIP);
  expect([memory.find('a', page), memory.find('a', Buffer.from('cage'))]).toEqual([GZIP, null]);
});

test.for([
  [10, 256],
  [200_000, 10],
] as const)('of bodies with %i bytes, keeps the last %i', ([bytes, kept]) => {
  const memory = new GzipMemory();
  const page = Buffer.alloc(bytes);
  const keys = Array.from({ length: 2 * kept }, (_, at) => String(at));
  for (const key of keys.flatMap((each) => [each, each])) memory.offer(key, page, GZIP);
  expect(keys.filter((key) => memory.find(key, page) !== null)).toEqual(keys.slice(kept));
});

test('keeps hostnames apart, and keeps nothing private or without a version', () => {
  const tag = { name: 'ETag', key: 'etag', value: '"1"' };
  expect(gzipKey('a', [tag], 1)).not.toBe(gzipKey('b', [tag], 1));
  expect(gzipKey('a', [], 1)).toBe(null);
  for (const value of ['max-age=0, private', 'no-store'])
    expect(gzipKey('a', [tag, { name: 'Cache-Control', key: 'cache-control', value }], 1)).toBe(null);
});
