import { expect, test } from 'vitest';
import {
  KINDS,
  nameOf,
  parseRound,
  planOwnerRound,
  planRound,
  volumeWaitMs,
  type MixedRound,
  type Pace,
} from '../../scripts/netlab/mixed/plan.ts';

function rounds(seed: number, pace: Pace = 'patient'): readonly MixedRound[] {
  return Array.from({ length: 1_000 }, (_, index) => planRound(seed, index + 1, pace));
}

test('the seed decides the rounds', () => {
  expect(rounds(1)).toEqual(rounds(1));
  expect(rounds(1)).not.toEqual(rounds(2));
});

test('a plan uses every fault, mostly two at once', () => {
  const kinds = rounds(1).flatMap(({ faults }) => faults.map(({ kind }) => kind));
  expect(new Set(kinds)).toEqual(new Set(Object.keys(KINDS)));
  expect(kinds).toHaveLength(1_800);
});

test('a round destroys data only with its first fault, while the copies are in sync', () => {
  const later = rounds(1).map(({ faults }) => faults[1]?.kind);
  expect(later).not.toContain('rot');
  expect(later).not.toContain('revert');
});

test("a round's name replays it", () => {
  const withOwner = Array.from({ length: 100 }, (_, index) => planOwnerRound(1, index));
  for (const round of [...rounds(1), ...withOwner]) expect(parseRound(nameOf(round))).toEqual(round);
});

test('only a patient cluster gets faults that outlast five minutes', () => {
  expect(rounds(1, 'patient').some(({ holdSeconds }) => holdSeconds > 300)).toBe(true);
  expect(rounds(1, 'fast').some(({ holdSeconds }) => holdSeconds > 300)).toBe(false);
});

test('a patient volume gets more time for a silent host, but not for a full disk', () => {
  expect(volumeWaitMs([{ kind: 'power', role: 'all' }], 'patient')).toBe(270_000);
  expect(volumeWaitMs([{ kind: 'power', role: 'all' }], 'fast')).toBe(0);
  expect(volumeWaitMs([{ kind: 'full', role: 'all' }], 'patient')).toBe(0);
});

test.each([
  '',
  'full',
  'full:cellar',
  'full:all@soon',
  'agent:all/calm',
  'rot:address',
  'cable:pg-follower+revert:pg-primary',
  'full:all+full:all+full:all',
])('rejects the round "%s"', (name) => {
  expect(parseRound(name)).toBeNull();
});
