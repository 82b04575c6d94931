import { expect, test } from 'vitest';
import { DialQueue } from '../../../agent/network/router/links/dial-queue.ts';
import type { DialFailure } from '../../../agent/network/router/links/dial-way.ts';

/** Queues four dials, of which two may run. Each letter of `owners` owns one. */
function queueFour(owners = 'xxxx', each = 2) {
  const queue = new DialQueue<object>(() => ({ total: 2, each }));
  const started = new Map<string, (result: object | DialFailure) => void>();
  const results: Record<string, unknown> = {};
  const cancels = ['a', 'b', 'c', 'd'].map((name, at) =>
    queue.add(
      owners[at]!,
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

test("a database's dial goes before those that a busy app has queued", () => {
  const { started } = queueFour('xxxy');
  started.get('a')!({});
  expect([...started.keys()]).toEqual(['a', 'b', 'd']);
});

test('one app leaves places free for others', () => {
  expect([...queueFour('xxxy', 1).started.keys()]).toEqual(['a', 'd']);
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
