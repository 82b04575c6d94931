import { expect, test } from 'vitest';
import { DialQueue } from '../../../agent/network/router/links/dial-queue.ts';
import type { DialFailure } from '../../../agent/network/router/links/dial-way.ts';

/** Queues four dials, of which two may run. */
function queueFour() {
  const queue = new DialQueue<object>(2);
  const started = new Map<string, (result: object | DialFailure) => void>();
  const results: Record<string, unknown> = {};
  const cancels = ['a', 'b', 'c', 'd'].map((name) =>
    queue.add(
      (done) => {
        started.set(name, done);
        return () => started.delete(name);
      },
      (result) => (results[name] = result),
    ),
  );
  return { started, results, cancels };
}

test('starts the next dial when one succeeds', () => {
  const { started, results } = queueFour();
  expect([...started.keys()]).toEqual(['a', 'b']);
  started.get('b')!({});
  expect([[...started.keys()], results]).toEqual([['a', 'b', 'c'], { b: {} }]);
});

test('fails the waiting dials with the first that fails', () => {
  const { started, results } = queueFour();
  started.get('a')!('peer-timeout');
  expect(results).toEqual({ a: 'peer-timeout', c: 'peer-timeout', d: 'peer-timeout' });
  expect([...started.keys()]).toEqual(['a', 'b']);
});

test('a cancelled dial gives up its place', () => {
  const { started, results, cancels } = queueFour();
  cancels[2]!();
  cancels[0]!();
  expect([[...started.keys()], results]).toEqual([['b', 'd'], {}]);
});
