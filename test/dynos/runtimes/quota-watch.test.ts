import { pino } from 'pino';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { watchQuotas } from '../../../agent/dynos/runtimes/docker/quotas/quota-watch.ts';
import { testChores } from '../../helpers/chores.ts';

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'setTimeout', 'clearTimeout', 'performance'] });
});
afterEach(() => {
  vi.useRealTimers();
});

/** Watches a fake disk with inconsistent quotas. `recount` simulates the rescan. */
function watchLost(recount: (disk: { isLost: boolean }) => Promise<void>) {
  const disk = { isLost: true };
  const counts: number[] = [];
  const said: boolean[] = [];
  const log = pino({ level: 'silent' });
  watchQuotas({
    hasLostCount: async () => disk.isLost,
    recount: async () => {
      counts.push(Math.round(performance.now() / 1_000));
      await recount(disk);
    },
    onChange: (holds) => said.push(holds),
    holds: true,
    chores: testChores(),
    log,
  });
  return { disk, counts, said };
}

test('rescans inconsistent quotas immediately, without reporting a change', async () => {
  const { counts, said } = watchLost(async (disk) => {
    disk.isLost = false;
  });
  await vi.advanceTimersByTimeAsync(60_000);
  expect(counts).toHaveLength(1);
  expect(said).toEqual([]);
});

test('reports when limits stay unenforced, and again when enforcement resumes', async () => {
  const { disk, said } = watchLost(async () => await new Promise(() => {}));
  await vi.advanceTimersByTimeAsync(10_000);
  expect(said).toEqual([]);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(said).toEqual([false]);
  disk.isLost = false;
  await vi.advanceTimersByTimeAsync(10_000);
  expect(said).toEqual([false, true]);
});

test('retries failed rescans with backoff', async () => {
  const { counts } = watchLost(async () => {
    throw new Error('no space left');
  });
  await vi.advanceTimersByTimeAsync(400_000);
  const pauses = counts.slice(1).map((at, index) => at - (counts[index] ?? 0));
  expect(pauses.length).toBeGreaterThan(3);
  expect(pauses).toEqual(pauses.toSorted((a, b) => a - b));
});
