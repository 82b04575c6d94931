import { describe, expect, test } from 'vitest';
import { Sim } from './sim.ts';

/** `KITH_SIM_SEEDS=1000 npm test -- sim` runs more seeds; `npm run sim -- --seed S` replays one. */
const SEEDS = Number(process.env['KITH_SIM_SEEDS'] ?? 120);
const BATCH = 20;
/** The number of test files that share the seeds and run in parallel. */
const FILES = 2;

/** Runs one test file's share of the seeds: every `FILES`th batch, starting at batch `file` (zero-based). */
export function playSeeds(file: number): void {
  describe('a simulated cluster keeps its invariants under random faults', () => {
    for (let from = 1 + file * BATCH; from <= SEEDS; from += FILES * BATCH) {
      const to = Math.min(SEEDS, from + BATCH - 1);
      test(`seeds ${from} to ${to}`, () => {
        for (let seed = from; seed <= to; seed += 1) {
          const report = new Sim({ seed }).play();
          expect(report.acknowledged).toBeGreaterThan(0);
        }
      });
    }
  });
}
