import { mkdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { mustHaveMountPoints } from '../../../agent/dynos/runtimes/docker/mount-points.ts';
import { ownVolumes } from '../../../agent/dynos/runtimes/lib/volumes.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

test('a non-root agent rejects a volume owned by another user, with a hint', async () => {
  await using temp = await tempDir('kith-volumes-');
  const source = join(temp.path, 'volume');
  await mkdir(source);
  const { uid } = await stat(source);
  const volumes = [{ source, path: '/app/data' }];
  await ownVolumes(volumes, uid, false);
  await expect(ownVolumes(volumes, uid + 1, false)).rejects.toMatchObject({
    code: 'unavailable',
    message: expect.stringContaining('"/app/data"') as string,
    hint: expect.stringContaining('--runtime process') as string,
  });
  expect((await stat(source)).uid).toBe(uid);
});

test('names the next step if the folder of a volume has vanished', async () => {
  await using temp = await tempDir('kith-volumes-');
  const volumes = [{ source: join(temp.path, 'gone'), path: '/app/data' }];
  await expect(ownVolumes(volumes, 0, false)).rejects.toThrow('mount its disk or restore a backup');
});

test('a mount inside a read-only volume needs its folder', async () => {
  await using temp = await tempDir('kith-volumes-');
  const volumes = [
    { source: temp.path, path: '/srv', isReadOnly: true as const },
    { source: '/elsewhere', path: '/srv/uploads' },
  ];
  const paths = ['/srv', '/srv/uploads', '/srv/uploads/key', '/srv2'];
  await expect(mustHaveMountPoints(volumes, paths)).rejects.toThrow('at "/srv" has no "uploads"');
  await mkdir(join(temp.path, 'uploads'));
  await mustHaveMountPoints(volumes, paths);
});
