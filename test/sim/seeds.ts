import { describe, expect, test } from 'vitest';
import { Sim } from './sim.ts';

const BATCH = 20;
/** `KITH_SIM_SEEDS=1000 npm test -- sim` runs more seeds; `npm run sim -- --seed S` replays one. */
const SEEDS = Number(process.env['KITH_SIM_SEEDS'] ?? 120);

/** Plays the seeds from `first` to `lastMax`, as far as they are asked for. A file needs a test, so `first` always runs. */
export function playSeeds(first: number, lastMax: number): void {
  const last = SEEDS > first ? Math.min(SEEDS, lastMax) : first;
  describe('a simulated cluster keeps its invariants under random faults', () => {
    for (let from = first; from <= last; from += BATCH) {
      const to = Math.min(last, from + BATCH - 1);
      test(`seeds ${from} to ${to}`, () => {
        for (let seed = from; seed <= to; seed += 1) {
          const report = new Sim({ seed }).play();
          expect(report.acknowledged).toBeGreaterThan(0);
        }
      });
    }
  });
}
