import { randomBytes } from 'node:crypto';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { VolumeSizes } from '../../../agent/data/volumes/volume-sizes.ts';
import { isWalkDue } from '../../../src/data/volumes/size-rules.ts';
import type { VolumeId } from '../../../src/ids.ts';
import { testDir } from '../volumes/volume-stage.ts';

const volume = 'photos' as VolumeId;
const [MIB, GIB, HOUR_MS] = [1024 ** 2, 1024 ** 3, 3_600_000];
const { signal } = new AbortController();

afterEach(() => void vi.unstubAllEnvs());

async function withPhoto(): Promise<{ dir: string; open: () => VolumeSizes }> {
  const dir = await testDir();
  await mkdir(join(dir, 'a'));
  await writeFile(join(dir, 'a', 'photo'), randomBytes(MIB), { flush: true });
  return { dir, open: () => new VolumeSizes(dir, (_, copy) => join(dir, copy)) };
}

test('a slow walk outlasts its request, and its result outlasts the agent', async () => {
  const { dir, open } = await withPhoto();
  const gate = `echo >>${dir}/walks; until [ -e ${dir}/go ]; do sleep 0.1; done`;
  await writeFile(join(dir, 'du'), `#!/bin/sh\n${gate}\nPATH='${process.env['PATH']}' exec du "$@"\n`, {
    mode: 0o755,
  });
  vi.stubEnv('PATH', `${dir}:${process.env['PATH']}`);
  const sizes = open();
  expect(await sizes.soon(volume, 'a', signal)).toEqual({ bytes: null, isMeasuring: true });
  const measured = sizes.measured(volume, 'a', signal);
  await writeFile(join(dir, 'go'), '');
  expect(await measured).toBeGreaterThanOrEqual(MIB);
  expect(await open().last(volume)).toBe(await measured);
  expect(await readFile(join(dir, 'walks'), 'utf8')).toBe('\n');
});

test('the size of a missing folder is unknown, not zero', async () => {
  const { dir, open } = await withPhoto();
  const sizes = open();
  expect(await sizes.measured(volume, 'a', signal)).toBeGreaterThanOrEqual(MIB);
  await rm(join(dir, 'a'), { recursive: true });
  expect(await sizes.soon(volume, 'a', signal)).toEqual({ bytes: null });
});

test.for([
  ['an unchanged disk', 0, 1_000, false],
  ['a small change', GIB, 24, false],
  ['a small change', GIB, 24 * 7, true],
  ['a large change', 100 * GIB, 1, false],
  ['a large change', 100 * GIB, 4, true],
  ['a doubling', 1_001 * GIB, 0, true],
] as const)(
  'a library with %s of %i bytes, after %i hours, is walked again: %s',
  ([, bytes, hours, isDue]) => {
    const last = { copy: 'a', bytes: 1_000 * GIB, at: 0, tookMs: 600_000, diskBytes: 1_200 * GIB };
    expect(isWalkDue(last, { copy: 'a', at: hours * HOUR_MS, diskBytes: last.diskBytes + bytes })).toBe(
      isDue,
    );
  },
);
