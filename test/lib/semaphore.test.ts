import { expect, test } from 'vitest';
import { Semaphore } from '../../agent/lib/waiting/semaphore.ts';

const never = new AbortController().signal;

/** A task that runs until `end` is called. */
function work(): { readonly end: () => void; readonly done: Promise<void> } {
  const { promise, resolve } = Promise.withResolvers<void>();
  return { end: resolve, done: promise };
}

test('limits concurrency and runs waiters in arrival order', async () => {
  const turns = new Semaphore(1);
  const [first, order] = [work(), [] as string[]];
  const all = [
    turns.run(never, () => first.done),
    turns.run(never, async () => void order.push('b')),
    turns.run(never, async () => void order.push('c')),
  ];
  expect(order).toEqual([]);
  first.end();
  await Promise.all(all);
  expect(order).toEqual(['b', 'c']);
});

test('skips a waiter that was cancelled', async () => {
  const turns = new Semaphore(1);
  const [first, leaving] = [work(), new AbortController()];
  const inside = turns.run(never, () => first.done);
  const left = turns.run(leaving.signal, async () => 'in');
  const next = turns.run(never, async () => 'in');
  leaving.abort(new Error('gone'));
  await expect(left).rejects.toThrow('gone');
  first.end();
  await inside;
  expect(await next).toBe('in');
});

test('cancelling a waiter just as it gets a permit does not affect other waiters', async () => {
  const turns = new Semaphore(1);
  const [first, leaving] = [work(), new AbortController()];
  const inside = turns.run(never, () => first.done);
  const last = turns.run(leaving.signal, async () => 'in');
  const next = turns.run(never, async () => 'in');
  // Abort after the permit is passed on, but before its new holder resumes.
  const abort = first.done.then(() => leaving.abort());
  first.end();
  await Promise.allSettled([inside, abort, last]);
  expect(await next).toBe('in');
});
