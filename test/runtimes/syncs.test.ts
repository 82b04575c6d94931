import { expect, test, vi } from 'vitest';
import { ImageVolumes } from '../../agent/runtimes/docker/images/image-volumes.ts';
import { WatchedDisk } from '../helpers/watched-disk.ts';

test("an image's files are durably in a volume before their seed is removed", async () => {
  const disk = new WatchedDisk({ 'live/': '', 'live.seed/file': '' });
  // Only root may begin this, but no owner changes here.
  using _ = vi.spyOn(process as { getuid(): number }, 'getuid').mockReturnValue(0);
  const volume = { source: disk.at('live'), path: '/data' } as never;
  expect(await disk.steps(() => new ImageVolumes().prepare(volume, {} as never, { uid: 0, gid: 0 }))).toEqual(
    ['rename live.seed/file live/file', 'sync live', 'rmdir live.seed'],
  );
});
