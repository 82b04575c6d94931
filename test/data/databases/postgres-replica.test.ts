import { expect, test } from 'vitest';
import { noteSigns, silenceOf, type Signs } from '../../../src/data/databases/postgres-replica.ts';

test.each([
  ['keeps up', 1_000, 0],
  ['answers, but falls ever further behind', 10, 7_000],
])('measures the silence of a follower that %s', (_, bytesPerSecond, silentMs) => {
  let signs: Signs | null = null;
  for (let second = 1; second <= 10; second += 1) {
    const flushed = (second - 1) * bytesPerSecond;
    const slot = {
      follower: 'f',
      isLost: false,
      isSync: true,
      flushed,
      replayed: flushed,
      repliedAt: `${second}`,
    };
    signs = noteSigns(signs, slot, second * 1_000, second * 1_000);
  }
  expect(signs && silenceOf(signs, 10_000)).toBe(silentMs);
});
