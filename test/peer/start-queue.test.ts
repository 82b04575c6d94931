import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { StartQueue } from '../../agent/peer/start-queue.ts';
import type { DynoId } from '../../src/ids.ts';

const open = (): AbortSignal => new AbortController().signal;
const forever = (): Promise<void> => new Promise(() => {});

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('limits downloads and unpacking, and a slug that is here waits for no download', async () => {
  const queue = new StartQueue(2);
  const [download, unpack] = [vi.fn<typeof forever>(forever), vi.fn<typeof forever>(forever)];
  for (let at = 0; at < 10; at += 1)
    void queue.prepare({ download: at < 5 ? download : null, unpack }, open());
  await vi.advanceTimersByTimeAsync(0);
  expect([download.mock.calls.length, unpack.mock.calls.length]).toEqual([2, 2]);
});

test('a failed download frees its turn', async () => {
  const queue = new StartQueue(1);
  const failing = { download: () => Promise.reject(new Error('No holder')), unpack: forever };
  await expect(queue.prepare(failing, open())).rejects.toThrow('No holder');
  await expect(queue.prepare(failing, open())).rejects.toThrow('No holder');
});

test('dynos that have waited for minutes still start in turns', async () => {
  const queue = new StartQueue(2);
  let started = 0;
  for (let at = 0; at < 200; at += 1)
    void queue.boot(`dyno-${at}` as DynoId, open()).then(() => (started += 1));
  await vi.advanceTimersByTimeAsync(299_000);
  expect(started).toBe(120);
});

test('limits concurrent boots, and starts the next dyno when one is up, exits or is cancelled', async () => {
  const queue = new StartQueue(2);
  const begun: string[] = [];
  const ended = new AbortController();
  const begin = (dyno: string, signal = open()) =>
    queue.boot(dyno as DynoId, signal).then(() => begun.push(dyno));
  const [first, second] = [begin('a'), begin('b')];
  const third = begin('c', ended.signal);
  const fourth = begin('d');
  await Promise.all([first, second]);
  await vi.advanceTimersByTimeAsync(0);
  expect(begun).toEqual(['a', 'b']);
  ended.abort(new Error('told to end'));
  await expect(third).rejects.toThrow('told to end');
  queue.booted('b' as DynoId);
  queue.booted('b' as DynoId);
  await fourth;
  expect(begun).toEqual(['a', 'b', 'd']);
});

test('a dyno that is removed just as its turn begins holds up no other', async () => {
  const queue = new StartQueue(1);
  let hasBegun = false;
  void queue.boot('a' as DynoId, open());
  void queue.boot('b' as DynoId, open()).then(() => (hasBegun = true));
  queue.booted('a' as DynoId);
  await vi.advanceTimersByTimeAsync(0);
  expect(hasBegun).toBe(true);
});
