import { expect, test } from 'vitest';
import { planStep } from '../../../agent/data/live-copy-engine/pacing.ts';

const FIRST = { passes: 1, passMs: 5, freezes: 0, failedMs: 0, elapsedMs: 0 };

test('freezes after a quick pass, and repeats a slow one', () => {
  expect(planStep(FIRST).tag).toBe('freeze');
  expect(planStep({ ...FIRST, passMs: 300 }).tag).toBe('pass');
});

test('a large file that never rests gets a long freeze, but only after a long wait', () => {
  const restless = { ...FIRST, passes: 9, passMs: 2000 };
  expect(planStep({ ...restless, elapsedMs: 30_000 }).tag).toBe('pass');
  expect(planStep({ ...restless, elapsedMs: 60_000 })).toEqual({ tag: 'freeze', budgetMs: 4000 });
});
