import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, test, vi } from 'vitest';
import { RecentUnpacks } from '../../../agent/dynos/runtimes/docker/images/recent-unpacks.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

test('the next agent doubts only what was unpacked last, and only once', async () => {
  await using dir = await tempDir();
  await mkdir(join(dir.path, 'docker'));
  const open = () => new RecentUnpacks(dir.path, pino({ level: 'silent' }));
  const first = open();
  await first.during('old', async () => {});
  using _ = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 3_600_000);
  await first.collect(() => true);
  await first.during('new', async () => {
    const next = open();
    expect(['old', 'new', 'new'].map((key) => next.takeDoubt(key))).toEqual([false, true, false]);
  });
  expect(first.takeDoubt('new')).toBe(false);
});
