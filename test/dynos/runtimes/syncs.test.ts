import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ImageVolumes } from '../../../agent/dynos/runtimes/docker/images/image-volumes.ts';
import { WatchedDisk } from '../../helpers/watched-disk.ts';

test("an image's files are durably in a volume before their seed is removed", async () => {
  const disk = new WatchedDisk({ 'live/': '', 'live.seed/file': '' });
  // Only root may begin this, but no owner changes here.
  using _ = vi.spyOn(process as { getuid(): number }, 'getuid').mockReturnValue(0);
  const volume = { source: disk.at('live'), path: '/data' } as never;
  expect(await disk.steps(() => new ImageVolumes().prepare(volume, {} as never, { uid: 0, gid: 0 }))).toEqual(
    ['rename live.seed/file live/file', 'sync live', 'rmdir live.seed'],
  );
});

test('a seed is durable before it counts as complete, and only an empty volume gets one', async () => {
  const disk = new WatchedDisk({ 'live/': '', 'used/file': '' });
  using _ = vi.spyOn(process as { getuid(): number }, 'getuid').mockReturnValue(0);
  const chown = vi.spyOn(fs, 'chown').mockResolvedValue();
  onTestFinished(() => {
    chown.mockRestore();
    syncBuiltinESMExports();
  });
  const image = { folder: async () => null } as never;
  const prepare = (name: string) =>
    disk.steps(() =>
      new ImageVolumes().prepare({ source: disk.at(name), path: '/data' }, image, { uid: 0, gid: 0 }),
    );
  expect(await prepare('used')).toEqual([]);
  expect(await prepare('live')).toEqual([
    'mkdir live.seed.partial',
    'sync live.seed.partial',
    'rename live.seed.partial live.seed',
    'sync .',
    'sync live',
    'rmdir live.seed',
  ]);
});
