import { expect, test } from 'vitest';
import { WakeTimer } from '../../agent/peer/wake-timer.ts';
import type { PeerEvent } from '../../src/peer/events.ts';
import type { PeerState } from '../../src/peer/state.ts';
import { ClockQueue } from '../sim/clock-queue.ts';
import { benches } from './builders.ts';

/** Runs a peer for ten seconds. `spoil` changes the deadlines that the timer sees, and each timer fires `lateMs` late. */
function drive(spoil: (now: number) => Partial<PeerState>, lateMs = 0) {
  const bench = benches(1)[0]!;
  const clock = new ClockQueue();
  const events: PeerEvent['tag'][] = [];
  const reports: (readonly string[])[] = [];
  const detectorLateMs: number[] = [];
  const follow = (): void => timer.follow({ ...bench.state, ...spoil(clock.now) }, clock.now);
  const timer = new WakeTimer({
    mono: () => clock.now,
    after: (ms, run) => clock.timer(ms + lateMs, run),
    dispatch: (event) => {
      events.push(event.tag);
      detectorLateMs.push(clock.now - bench.state.membership.wakeAt);
      bench.mono = clock.now;
      bench.step(event);
      follow();
    },
    onOverdue: (timers) => void reports.push(timers),
  });
  clock.runUntil(bench.mono);
  follow();
  clock.runUntil(clock.now + 10_000);
  return { events, reports, detectorLateMs };
}

test.each([
  ['stays in the past', () => ({ leaseAt: -5_000 })],
  ['is due again after every step', (now: number) => ({ leaseAt: now })],
])('a deadline that %s is reported once, and disturbs nothing else', (_, spoil) => {
  const { events, reports, detectorLateMs } = drive(spoil);
  expect(reports).toEqual([['leases']]);
  expect(events).not.toContain('lag');
  expect(events.length).toBeLessThan(100);
  expect(Math.max(...detectorLateMs)).toBeLessThanOrEqual(1);
});

test('a timer that fires late reports a stall before it wakes the peer', () => {
  const { events, reports } = drive(() => ({}), 1_500);
  expect([events.slice(0, 2), reports]).toEqual([['lag', 'wake'], []]);
});
