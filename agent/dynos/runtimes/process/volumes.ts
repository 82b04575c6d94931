import { lstat, mkdir, rm, stat, symlink } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import { PlatformError } from '../../../../src/errors.ts';
import type { VolumeMount } from '../../../../src/interfaces/runtime.ts';
import { mustBeHere, mustBeMountable, unmountable } from '../lib/volumes.ts';
import type { Sandbox } from './sandbox.ts';
import { isDynoUid } from './users.ts';

/**
 * The owner of a volume's files. Every dyno that mounts the volume runs as this user. Null if the volume has never been
 * mounted, or was last mounted by another runtime.
 */
export async function volumeUid(volumes: readonly VolumeMount[]): Promise<number | null> {
  const [first] = volumes;
  if (first === undefined) return null;
  const { uid } = await mustBeHere(first);
  return isDynoUid(uid) ? uid : null;
}

/** Creates mount points for volumes in the dyno's copy of the slug, or symlinks if there is no bubblewrap. */
export async function placeVolumes(
  volumes: readonly VolumeMount[],
  app: string,
  { kind }: Sandbox,
  uid: number | null,
): Promise<void> {
  for (const { source, path } of volumes) {
    const inHome = mustBeMountable(path);
    if (inHome === null && kind === 'none') {
      throw unmountable(path, 'dynos on this host share its file system');
    }
    await mustBeHere({ source, path });
    if (inHome === null) continue;
    const place = join(app, inHome);
    await makeFolders(app, dirname(inHome), path);
    await rm(place, { recursive: true, force: true });
    if (kind === 'bubblewrap') await mkdir(place);
    else {
      await mustBeReachable(source, path, uid);
      await symlink(source, place);
    }
  }
  for (const { path, links = [] } of volumes) for (const link of links) await placeLink(app, link, path);
}

/** Within /app the link is relative, because a dyno without namespaces has its files at another path. */
async function placeLink(app: string, link: string, mount: string): Promise<void> {
  if (!link.startsWith('/app/')) return;
  const inHome = relative('/app', link);
  const target = join(mount, basename(link));
  await makeFolders(app, dirname(inHome), link);
  await rm(join(app, inHome), { recursive: true, force: true });
  await symlink(mount.startsWith('/app/') ? relative(dirname(link), target) : target, join(app, inHome));
}

/** Creates one level at a time, so that a symlink in the slug cannot make the agent create directories elsewhere. */
async function makeFolders(app: string, inHome: string, path: string): Promise<void> {
  let dir = app;
  for (const part of inHome === '.' ? [] : inHome.split('/')) {
    dir = join(dir, part);
    await mkdir(dir).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EEXIST') throw error;
    });
    if ((await lstat(dir)).isDirectory()) continue;
    throw new PlatformError(
      'conflict',
      `Cannot mount a volume at "${path}": a parent of that path is a file or link in the slug`,
      { hint: 'Mount it elsewhere, or remove that file from the app' },
    );
  }
}

/** A dyno with its own user can follow the symlink only if every parent of the volume is world-traversable. */
async function mustBeReachable(source: string, path: string, uid: number | null): Promise<void> {
  if (uid === null) return;
  for (let dir = dirname(source); ; dir = dirname(dir)) {
    const isPassable = ((await stat(dir)).mode & 0o001) !== 0;
    if (!isPassable) {
      throw new PlatformError(
        'unavailable',
        `Cannot mount a volume at "${path}": dynos on this host have no namespaces, and their users cannot access "${dir}"`,
        { hint: 'Install bubblewrap on this host, or run it with Docker' },
      );
    }
    if (dir === '/') return;
  }
}
