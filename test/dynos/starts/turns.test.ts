import { availableParallelism } from 'node:os';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { StartTurns } from '../../../agent/peer/start-turns.ts';
import { createTurns, startsAtOnce, stepTurns, type Lane } from '../../../src/dynos/starts/turns.ts';
import type { DynoId } from '../../../src/ids.ts';
import { wantedSlot } from '../placement/builders.ts';

const AT_ONCE = startsAtOnce(availableParallelism());
const SLOT = wantedSlot('blog/web.1', { listens: true });

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** All turns are taken, by dynos that cannot be measured. */
async function full() {
  const turns = new StartTurns({ runtime: {}, closing: new AbortController().signal, report: () => {} });
  const launched: string[] = [];
  const take = async (name: string, lane: Lane = 'ordinary', { signal } = new AbortController()) => {
    await turns.take(name as DynoId, SLOT, lane, signal);
    launched.push(name);
    turns.tell({ tag: 'started', dyno: name as DynoId, slot: SLOT });
  };
  for (let at = 0; at < AT_ONCE; at += 1) await take(String(at));
  return { turns, take, launched, first: launched.splice(0) as DynoId[] };
}

test('databases, wakes and takeovers pass the dynos that wait', async () => {
  const { take, launched } = await full();
  for (const lane of ['ordinary', 'database', 'wake', 'takeover'] as const) void take(lane, lane);
  await vi.advanceTimersByTimeAsync(0);
  expect(launched).toEqual(['database', 'wake', 'takeover']);
});

test('dynos that cannot be measured get turns of 5 s, even after minutes of waiting', async () => {
  const { take, launched } = await full();
  for (let at = 0; at < 40 * AT_ONCE; at += 1) void take(`later-${at}`);
  await vi.advanceTimersByTimeAsync(152_000);
  expect(launched).toHaveLength(30 * AT_ONCE);
});

test('a free turn skips a dyno that was stopped while it waited', async () => {
  const { turns, take, launched } = await full();
  const stop = new AbortController();
  const [stopped, next] = [take('stopped', 'ordinary', stop), take('next')];
  stop.abort(new Error('told to end'));
  await expect(stopped).rejects.toThrow('told to end');
  turns.tell({ tag: 'ended', dyno: '0' as DynoId });
  await next;
  expect(launched).toEqual(['next']);
});

test('a slow launch counts as delayed only while the host is busy', () => {
  const dyno = 'a' as DynoId;
  const { state } = stepTurns(createTurns(1), { tag: 'ask', dyno, slot: SLOT, lane: 'ordinary' }, 0);
  const look = (isDiskBusy: boolean) =>
    stepTurns(state, { tag: 'look', samples: new Map(), isDiskBusy }, 6_000).effects;
  expect(look(true)).toEqual([{ tag: 'delayed', dyno, delay: 'disk', ms: 6_000 }]);
  expect(look(false)).toEqual([]);
});

test('no timer is left once all dynos are up', async () => {
  const { turns, first } = await full();
  for (const dyno of first) turns.tell({ tag: 'up', dyno });
  expect(vi.getTimerCount()).toBe(0);
});
