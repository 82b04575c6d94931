// @module-tag docker
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { bind } from '../../agent/dynos/runtimes/docker/bind.ts';
import { placeLinks, realPathOf } from '../../agent/dynos/runtimes/docker/own-files.ts';
import { connectEngine } from '../../agent/lib/docker/engine.ts';
import { STACK_IMAGE } from '../../src/api/stack.ts';
import { tempDir } from '../helpers/temp-dir.ts';

test.each([
  { where: 'inside it', path: '/mnt/photos', links: ['/mnt/photos/cat.jpg'] },
  { where: 'above it', path: '/mnt/photos', links: ['/mnt'] },
  // /var/run is a symlink to /run.
  { where: 'above it by another name', path: '/run/nas/photos', links: ['/var/run/nas'] },
  { where: 'below another link', path: '/mnt/photos', links: ['/app/album', '/app/album/cat.jpg'] },
])("a link $where leaves a host folder's files alone", async ({ path, links }) => {
  await using dir = await tempDir('kith-links-');
  const [source, photos] = [join(dir.path, 'volume'), join(dir.path, 'photos')];
  await Promise.all([mkdir(source), mkdir(photos)]);
  await writeFile(join(photos, 'cat.jpg'), 'cat');
  await symlink(path, join(source, 'album'));
  const engine = await connectEngine();
  const container = await engine.createContainer({
    Image: STACK_IMAGE,
    NetworkDisabled: true,
    HostConfig: { Mounts: [bind(source, '/data', false), bind(photos, path, false)] },
  });
  onTestFinished(async () => void (await container.remove({ force: true })));

  const placing = placeLinks(container, [{ source, path: '/data', links: [...links, '/app/db'] }], [path]);

  await expect.soft(placing).resolves.toBeUndefined();
  expect(await readFile(join(photos, 'cat.jpg'), 'utf8')).toBe('cat');
  expect(await realPathOf(container, '/app/db', new Map([['/', '/']]))).toBe('/data/db');
});
