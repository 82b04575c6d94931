import { statfs } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { mustHaveRoom } from '../../../agent/deploys/builds/must-have-room.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

test('rejects a build up front when disk space is low', async () => {
  await using dir = await tempDir();
  const { blocks, bsize } = await statfs(dir.path);
  const all = Math.ceil((blocks * bsize) / 1024 ** 2) + 1;
  await expect(mustHaveRoom(dir.path, 'attic', all)).rejects.toMatchObject({
    code: 'disk_full',
    message: expect.stringMatching(
      /^Cannot build on "attic": its disk has \d+ MiB free, and a build needs \d+ MiB$/,
    ),
  });
  await expect(mustHaveRoom(dir.path, 'attic', 0)).resolves.toBeUndefined();
});
