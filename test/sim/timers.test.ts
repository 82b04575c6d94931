import { expect, test } from 'vitest';
import { Stage } from './stage.ts';

test('a simulation fails on a timer that stays overdue, and names it', () => {
  const stage = new Stage(1);
  const peer = stage.peer(0);
  // No step looks at this deadline while the cluster has no floating address.
  peer.assume({ floating: { ...peer.state.floating, watchAt: 0 } });
  expect(() => stage.run(100)).toThrow('Timers of p0 stay overdue: floating');
});

test.each([
  ['stall', true],
  ['suspend', false],
] as const)('timers wait for the end of a %s (the peer notices: %s)', (how, isInDoubt) => {
  const stage = new Stage(1);
  const peer = stage.peer(0);
  const { wakes } = peer;
  peer[how](5_000);
  stage.run(4_999);
  expect(peer.wakes).toBe(wakes);
  stage.run(1_500);
  expect(peer.wakes).toBeGreaterThan(wakes);
  expect(peer.state.membership.doubtUntil > peer.now().mono).toBe(isInDoubt);
});
