import { expect, test } from 'vitest';
import type { DynoResource } from '../../../src/api/dynos/dyno.ts';
import { recentCrash, stepTrial } from '../../../src/sites/apps/trial.ts';

const MINUTE = 60_000;

function web(host: string, state: string, crashes: number): readonly DynoResource[] {
  const updated = new Date(0).toISOString();
  return [
    {
      name: 'web.1',
      state,
      crashes,
      peer: { id: host },
      release: { id: 'v3' },
      updated_at: updated,
    } as DynoResource,
  ];
}

test('slow crashes on several hosts prolong a trial, and then fail it', () => {
  const first = stepTrial(null, web('a', 'up', 0), false, 0);
  const second = stepTrial(first, web('a', 'crashed', 3), false, 9 * MINUTE);
  const moved = stepTrial(second, web('b', 'up', 0), false, 11 * MINUTE);
  expect(moved).toMatchObject({ failure: null, isOver: false });
  expect(stepTrial(moved, web('b', 'starting', 1), false, 12 * MINUTE).failure).toBe('web.1 keeps crashing');
  expect(stepTrial(moved, web('b', 'up', 0), false, 19 * MINUTE).isOver).toBe(true);
});

test('a single crash is reported for a while after the restart', () => {
  expect([5_000, MINUTE].map((now) => recentCrash(web('a', 'up', 1), now))).toEqual([
    'web.1 has crashed',
    null,
  ]);
  expect(recentCrash(web('a', 'starting', 0), 0)).toBeNull();
});

test('a worker that ends with status 0 neither fails a trial nor holds up the next wave', () => {
  const ending = (crashes: number) =>
    web('a', 'crashed', crashes).map((dyno) => ({ ...dyno, name: 'worker.1', ended: true as const }));
  const first = stepTrial(null, ending(1), false, 0);
  expect(stepTrial(first, ending(9), false, 10 * MINUTE)).toMatchObject({ failure: null, isOver: true });
  expect(recentCrash(ending(9), 0)).toBeNull();
});
