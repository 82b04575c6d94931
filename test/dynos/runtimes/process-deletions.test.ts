import { randomUUID } from 'node:crypto';
import { existsSync, symlinkSync } from 'node:fs';
import { expect, test } from 'vitest';
import { leftoverDirs } from '../../../agent/dynos/runtimes/process/dynos-dir.ts';
import { placeVolumes } from '../../../agent/dynos/runtimes/process/volumes.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

test("neither a running dyno's folder nor one behind a link counts as a leftover", async () => {
  const disk = new WatchedDisk({
    'a/keeper/dynos/running/': '',
    'a/keeper/dynos/ended/': '',
    'b/keeper/': '',
  });
  symlinkSync(disk.at('a/keeper/dynos'), disk.at('b/keeper/dynos'));
  const leftovers = (dir: string) => leftoverDirs(disk.at(dir), randomUUID(), new Set(['running']));
  expect(await leftovers('a')).toEqual([disk.at('a/keeper/dynos/ended')]);
  expect(await leftovers('b')).toEqual([]);
});

test.for([
  ['/app/link/photos', 'a file or link in the slug'],
  ['/app/../host/photos', 'not a normalized'],
] as const)('a mount at %s deletes nothing outside the slug', async ([path, refusal]) => {
  const disk = new WatchedDisk({ 'app/': '', 'volume/': '', 'host/photos/cat': '' });
  symlinkSync(disk.at('host'), disk.at('app/link'));
  await expect(
    placeVolumes([{ source: disk.at('volume'), path }], disk.at('app'), { kind: 'none' } as never, null),
  ).rejects.toThrow(refusal);
  expect(existsSync(disk.at('host/photos/cat'))).toBe(true);
});
