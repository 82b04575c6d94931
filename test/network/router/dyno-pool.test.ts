import { PassThrough } from 'node:stream';
import { afterEach, expect, test, vi } from 'vitest';
import { DynoPools, type DynoLink } from '../../../agent/network/router/dynos/dyno-pool.ts';
import { DEFAULT_SETTINGS } from '../../../agent/network/router/settings.ts';
import { Wire } from '../../../agent/network/router/io/wire.ts';
import type { DynoId } from '../../../src/ids.ts';

afterEach(() => vi.useRealTimers());

function poolOf(count: number, settings = {}) {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'performance'] });
  const pool = new DynoPools({ ...DEFAULT_SETTINGS, ...settings }).of('dyno' as DynoId);
  const links = Array.from({ length: count }, () => pool.add(new Wire(new PassThrough()), performance.now()));
  const finish = (link: DynoLink | null): void => {
    if (link === null) return;
    link.heardAt = performance.now();
    pool.giveBack(link, performance.now());
  };
  for (const link of links) {
    pool.settle();
    finish(link);
  }
  /** Every 10 ms, sends `rounds` times `atOnce` requests. Returns how many connections stay open. */
  return (ms: number, rounds: number, atOnce = 1): number => {
    for (let left = ms; left > 0; left -= 10) {
      for (let round = 0; round < rounds; round += 1)
        Array.from({ length: atOnce }, () => pool.take()).forEach(finish);
      vi.advanceTimersByTime(10);
    }
    return links.filter(({ wire }) => !wire.socket.destroyed).length;
  };
}

test('a trickle of requests does not keep spare connections open', () => {
  expect(poolOf(8)(200, 1)).toBe(1);
});

test('a busy dyno keeps its spare connections until the load ends', () => {
  const run = poolOf(8);
  expect([run(500, 50), run(200, 0)]).toEqual([8, 0]);
});

test.each([
  [4, 100],
  [8, 200],
  [100, 500],
])('retires one of %i old connections every %i ms', (count, pauseMs) => {
  const run = poolOf(count, { dynoReuseMs: 0 });
  expect([run(20, 1, count), run(pauseMs - 10, 1, count), run(10, 1, count)]).toEqual([
    count - 1,
    count - 1,
    count - 2,
  ]);
});

test('allows 6,000 ordinary closes in each minute', () => {
  vi.useFakeTimers();
  const pool = new DynoPools(DEFAULT_SETTINGS).of('dyno' as DynoId);
  const resetsAt = (now: number): boolean => pool.add(new Wire(new PassThrough()), now).wire.mayReset;
  expect(Array.from({ length: 6_001 }, () => resetsAt(0)).indexOf(true)).toBe(6_000);
  expect([resetsAt(59_999), resetsAt(60_000)]).toEqual([true, false]);
});

test.for([
  ['small responses', 'stop', 100],
  ['photos', 'do not stop', 200_000],
] as const)('%s that take 40 ms %s the reuse of connections', ([, verb, bytes]) => {
  const pool = new DynoPools(DEFAULT_SETTINGS).of('dyno' as DynoId);
  const link = pool.add(new Wire(new PassThrough()), performance.now());
  for (let count = 0; count < 5; count += 1) {
    link.wire.attach({ onData() {}, onEnd() {}, onClose() {}, onDrain() {} }).onBareRead(bytes);
    link.heardAt = performance.now() - 40;
    pool.giveBack(link, link.heardAt + 40);
  }
  expect(pool.isSharing(performance.now())).toBe(verb !== 'stop');
  pool.close();
});
