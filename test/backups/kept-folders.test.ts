import { expect, test } from 'vitest';
import { timeOfKept } from '../../agent/lib/files/kept-folders.ts';

const AT = Date.UTC(2026, 0, 2, 3, 4, 5);

test.each([
  [`${AT}-a.b`, AT],
  ['20260102T030405-a.b', AT],
  ['by-hand', null],
])('reads the time of the kept folder %s', (name, at) => {
  expect(timeOfKept({ path: `/data/volumes/.kept/${name}` })).toBe(at);
});
