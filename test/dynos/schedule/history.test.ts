import { expect, test } from 'vitest';
import { gapOf, latestResult, presentFirst } from '../../../src/dynos/jobs/history.ts';
import type { RunState } from '../../../src/dynos/jobs/run-types.ts';

const entry = (state: RunState, tick: number) =>
  gapOf({ state, reason: null, endedAt: tick }, { first: tick, last: tick });

test('a success from a clock that was ahead does not hide a failure', () => {
  const runs = [entry('succeeded', 86_400_000), entry('skipped', 2_000), entry('failed', 1_000)];
  expect(latestResult(presentFirst(runs, 3_000))?.state).toBe('failed');
});
