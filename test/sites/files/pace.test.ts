import { expect, test } from 'vitest';
import {
  firstPace,
  PACE_LIFE_MS,
  QUEUE_MS,
  stepPace,
  UNIT_BYTES,
  type SentUnit,
} from '../../../src/lib/limits/pace.ts';

/** Sends through a modem with an endless buffer. From half time on, the download gets only `share` of the link. */
function play(kbitPerS: number, tripMs: number, share = 1) {
  const unitMs = (UNIT_BYTES * 8) / kbitPerS;
  const sent: (SentUnit & { backAt: number })[] = [];
  const waits: number[] = [];
  let [pace, now, freeAt, busyMs] = [firstPace(0), 0, 0, 0];
  while (now < PACE_LIFE_MS) {
    while (sent.length < pace.window) {
      const takesMs = now < PACE_LIFE_MS / 2 ? unitMs : unitMs / share;
      if (now > PACE_LIFE_MS * 0.75) waits.push(Math.max(0, freeAt - now));
      freeAt = Math.max(freeAt, now) + takesMs;
      busyMs += takesMs;
      sent.push({ at: now, ahead: sent.length + 1, backAt: freeAt + tripMs });
    }
    const unit = sent.shift()!;
    now = unit.backAt;
    pace = stepPace(pace, unit, now);
  }
  return { used: busyMs / now, worstWaitMs: Math.max(...waits) };
}

test.for([
  [256, 50],
  [256, 600],
  [2_000, 20],
  [2_000, 600],
  [20_000, 150],
  [20_000, 600],
] as const)('fills %i kbit/s at %i ms, and keeps the queue short', ([kbitPerS, tripMs]) => {
  const { used, worstWaitMs } = play(kbitPerS, tripMs);
  expect(used).toBeGreaterThan(0.85);
  expect(worstWaitMs).toBeLessThan(2 * QUEUE_MS);
});

test('gives way when other traffic takes most of the link', () => {
  expect(play(10_000, 600, 0.1).worstWaitMs).toBeLessThan(2 * QUEUE_MS);
});
