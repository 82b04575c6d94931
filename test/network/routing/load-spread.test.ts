import { expect, test } from 'vitest';
import { LoadSpread } from '../../../src/network/routing/load-spread.ts';

function movedOf(clients: number, spread: LoadSpread): number {
  return Array.from({ length: clients }, () => spread.movesClient()).filter(Boolean).length;
}

test('moves every busy client until the first comparison', () => {
  expect(movedOf(64, new LoadSpread())).toBe(64);
});

test.each([
  ['one of two processes has all clients', 1, 0.5, 32],
  ['one of sixteen processes has all clients', 1, 1 / 16, 60],
  ['the other process is three quarters full', 1, 0.875, 8],
  ['all processes are full', 1, 1, 0],
  ['the loads differ only slightly', 1, 0.96, 0],
  ['the other processes are busier', 0.25, 0.5, 0],
  ['traffic is light', 0.08, 0.04, 0],
  ['all processes are idle', 0, 0, 0],
])('when %s (load %d, mean %d), a process moves %i of 64 busy clients', (_, own, mean, moved) => {
  const spread = new LoadSpread();
  spread.compare(own, mean);
  expect(movedOf(64, spread)).toBe(moved);
});
