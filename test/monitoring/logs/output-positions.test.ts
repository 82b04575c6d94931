import { readFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterEach, expect, test, vi } from 'vitest';
import { OutputPositions } from '../../../agent/peer/output-positions.ts';
import type { DynoId } from '../../../src/ids.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const DYNO = 'dyno-1' as DynoId;

afterEach(() => {
  vi.useRealTimers();
});

test('a position is saved only when its line has had time to reach the disk', async () => {
  await using dir = await tempDir();
  const path = join(dir.path, 'positions.json');
  vi.useFakeTimers();
  await using positions = new OutputPositions(path, pino({ level: 'silent' }));
  positions.advance(DYNO, 1);
  vi.advanceTimersByTime(490);
  positions.advance(DYNO, 2);
  vi.advanceTimersByTime(20);
  while (vi.getTimerCount() === 0) await readdir(dir.path);
  expect(JSON.parse(readFileSync(path, 'utf8'))).toEqual({ [DYNO]: 1 });
  vi.advanceTimersByTime(500);
  await positions[Symbol.asyncDispose]();
  expect(JSON.parse(readFileSync(path, 'utf8'))).toEqual({ [DYNO]: 2 });
  expect(positions.last(DYNO)).toBe(2);
});

test('counts the lines that a runtime skipped, also before the first', async () => {
  await using dir = await tempDir();
  await using positions = new OutputPositions(join(dir.path, 'positions.json'), pino({ level: 'silent' }));
  expect([4, 5, 16].map((seq) => positions.advance(DYNO, seq))).toEqual([3, 0, 10]);
});
