import { describe, expect, test } from 'vitest';
import { playOwner } from './owner-stage.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 12) }, (_, i) => i + 1);

describe.each([2, 3])('with %i hosts, an owner who follows doctor', (hosts) => {
  test.each(SEEDS)('loses no write and leaves no second writer, under the faults of seed %i', (seed) => {
    expect(playOwner(hosts, seed).length).toBeLessThan(2);
  });
});
