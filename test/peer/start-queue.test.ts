import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { StartQueue } from '../../agent/peer/start-queue.ts';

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
