import { getEventListeners } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { Changes } from '../../agent/lib/waiting/changes.ts';

const FOREVER = { withinMs: Infinity };

test('needs no change if the condition already holds', async () => {
  expect(await new Changes().when(() => true, FOREVER)).toBe(true);
});

test('checks once for a burst of changes, and never after the wait has ended', async () => {
  const changes = new Changes();
  const { signal } = new AbortController();
  const condition = vi.fn(() => true).mockReturnValueOnce(false);
  const waited = changes.when(condition, { ...FOREVER, signal });
  for (let count = 0; count < 100; count += 1) changes.announce();
  expect(await waited).toBe(true);
  changes.announce();
  await setImmediate();
  expect(condition).toHaveBeenCalledTimes(2);
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

test.for([true, false])('returns the result of a last check at the time limit: %s', async (holds) => {
  const condition = vi.fn(() => holds).mockReturnValueOnce(false);
  expect(await new Changes().when(condition, { withinMs: 1 })).toBe(holds);
});

test('rejects when the signal aborts, before or during the wait', async () => {
  const stop = new AbortController();
  const wait = () => new Changes().when(() => false, { ...FOREVER, signal: stop.signal });
  const waited = wait();
  stop.abort(new Error('closing'));
  await expect(waited).rejects.toThrow('closing');
  await expect(wait()).rejects.toThrow('closing');
});

test('a condition that throws fails only its own wait', async () => {
  const changes = new Changes();
  let isGone = false;
  const failing = changes.when(() => isGone && expect.fail('app destroyed'), FOREVER);
  const other = changes.when(() => isGone, FOREVER);
  isGone = true;
  changes.announce();
  await expect(failing).rejects.toThrow('app destroyed');
  expect(await other).toBe(true);
});
