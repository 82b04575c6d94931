import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { backOffMs, NO_JITTER } from '../src/back-off.ts';

const RULE = { firstMs: 1_000, maxMs: 60_000 };

test('the wait doubles with each failure, up to the limit', () => {
  const waits = [0, 1, 2, 3, 6, 7, 5_000, Infinity].map((failures) => backOffMs(RULE, failures, NO_JITTER));
  expect(waits).toEqual([1_000, 1_000, 2_000, 4_000, 32_000, 60_000, 60_000, 60_000]);
});

test('jitter changes a wait by at most a fifth, and never exceeds the limit', () => {
  expect([0, 1].map((random) => backOffMs(RULE, 1, random))).toEqual([800, 1_200]);
  const random = fc.double({ min: 0, max: 1, noNaN: true });
  const holds = fc.property(fc.nat(100), random, (failures, chance) => {
    const plainMs = backOffMs(RULE, failures, NO_JITTER);
    const waitMs = backOffMs(RULE, failures, chance);
    return Math.abs(waitMs - plainMs) <= plainMs / 5 && waitMs <= RULE.maxMs;
  });
  fc.assert(holds, { seed: 1 });
});

test('no other file doubles a wait by itself', () => {
  const root = join(import.meta.dirname, '..');
  const doubling = /(?:_MS\w*|Ms) \* 2 \*\*|Math\.min\((?:[\w.#]*ms \* [\d.]+|2 \* [\w.#]*ms),/i;
  const found = globSync('{src,outside,agent,cli,dashboard}/**/*.ts', { cwd: root }).filter((file) =>
    doubling.test(readFileSync(join(root, file), 'utf8')),
  );
  expect(found).toEqual(['src/back-off.ts']);
});
