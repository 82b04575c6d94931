import { expect, test } from 'vitest';
import { LINK_BYTES_PER_MS_MIN, LinkPace, type Piece } from '../../src/lib/limits/link-pace.ts';
import {
  DISK_BYTES_PER_MS_MIN,
  FIRST_DISK_PACE,
  nextStepBytes,
  PACE_LIFE_MS,
  QUEUE_MS,
  stepDiskPace,
} from '../../src/lib/limits/pace.ts';

function write(bytesPerMs: number, flushMs: number, pace = FIRST_DISK_PACE) {
  let [bytes, ms, longestMs] = [0, 0, 0];
  for (let step = 0; step < 400; step += 1) {
    if (step === 100) [bytes, ms, longestMs] = [0, 0, 0];
    const size = nextStepBytes(pace);
    const tookMs = flushMs + size / bytesPerMs;
    [bytes, ms, longestMs] = [bytes + size, ms + tookMs, Math.max(longestMs, tookMs)];
    pace = stepDiskPace(pace, size, tookMs);
  }
  return { pace, rate: bytes / ms, longestMs };
}

test.for([
  ['an SD card', 10_000, 5, 0.85, 60],
  ['a hard disk', 120_000, 30, 0.6, 100],
  ['an SSD', 500_000, 1, 0.9, 30],
] as const)('keeps most of the speed of %s, in short steps', ([, bytesPerMs, flushMs, share, msMax]) => {
  for (const before of [FIRST_DISK_PACE, write(2_000_000, 0).pace, write(1000, 900).pace]) {
    const { rate, longestMs } = write(bytesPerMs, flushMs, before);
    expect(rate / bytesPerMs).toBeGreaterThan(share);
    expect(longestMs).toBeLessThan(msMax);
  }
});

test('keeps the least rate on a disk where others make each flush take seconds', () => {
  expect(write(5000, 3000).rate).toBeGreaterThan(0.9 * DISK_BYTES_PER_MS_MIN);
});

/** A modem with an endless buffer. After five seconds, other traffic adds `othersMs` to each trip. */
function send(bytesPerMs: number, tripMs: number, untilMs: number, othersMs = 0) {
  const pace = new LinkPace();
  const sent: { piece: Piece; backAt: number }[] = [];
  let [now, freeAt, bytes, waitMs] = [0, 0, 0, 0];
  while (now < untilMs) {
    while (pace.hasRoom || sent.length === 0) {
      const piece = pace.send(pace.pieceBytes, now);
      if (now > untilMs / 2) [bytes, waitMs] = [bytes + piece.bytes, Math.max(waitMs, freeAt - now)];
      freeAt = Math.max(freeAt, now) + piece.bytes / bytesPerMs;
      sent.push({ piece, backAt: freeAt + tripMs + (now > 5000 ? othersMs : 0) });
    }
    const { piece, backAt } = sent.shift()!;
    pace.acknowledge(piece, (now = backAt));
  }
  return { rate: bytes / (untilMs / 2), waitMs };
}

test.for([
  [250, 20],
  [2500, 40],
  [2500, 300],
  [12_500, 1],
] as const)('fills a link of %i kB/s and %i ms, and its queue never creeps up', ([bytesPerMs, tripMs]) => {
  const { rate, waitMs } = send(bytesPerMs, tripMs, 10 * PACE_LIFE_MS);
  expect(rate / bytesPerMs).toBeGreaterThan(0.9);
  expect(waitMs).toBeLessThan(2 * QUEUE_MS + tripMs);
});

test('gives way on a full link, down to the least rate', () => {
  const { rate } = send(2500, 20, PACE_LIFE_MS, 800);
  expect(rate).toBeGreaterThan(0.9 * LINK_BYTES_PER_MS_MIN);
  expect(rate).toBeLessThan(2 * LINK_BYTES_PER_MS_MIN);
});
