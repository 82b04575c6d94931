import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { performance } from 'node:perf_hooks';
import { inBursts } from '../../../agent/network/router/io/accept-burst.ts';

let now = 0;
beforeEach(() => void vi.spyOn(performance, 'now').mockImplementation(() => now));
afterEach(() => void vi.restoreAllMocks());

test('connections wait until a turn accepts none, and are then served in order', async () => {
  const served: number[] = [];
  const accept = inBursts((connection: number) => served.push(connection));
  for (const burst of [[1, 2, 3], [4]]) {
    for (const connection of burst) {
      accept(connection);
      await nextTurn();
    }
    expect(served).toEqual([]);
    await nextTurn();
    expect(served.splice(0)).toEqual(burst);
  }
});

test('a steady stream of connections does not hold back the first', async () => {
  const served: number[] = [];
  const accept = inBursts((connection: number) => served.push(connection));
  for (let connection = 0; connection < 6; connection += 1) {
    accept(connection);
    now += 0.2;
    await nextTurn();
  }
  expect(served).toEqual([0, 1, 2, 3, 4, 5]);
});
