import { type Stats } from 'node:fs';
import { chmod, chown, mkdir, readdir, rename, rm, rmdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { run, UNTIL_STUCK } from '../../../../../outside/run.ts';
import { replaceFolder, syncFolder } from '../../../../../outside/replace.ts';
import type { Owner } from '../../../../../src/dynos/containers/users.ts';
import { PlatformError } from '../../../../../src/errors.ts';
import type { VolumeMount } from '../../../../../src/interfaces/runtime.ts';
import { mayChangeOwners } from '../../../../lib/processes/capabilities.ts';
import { unpackFolder } from '../../../../lib/archives/folder-tar.ts';
import { isEmptyFolder } from '../../../../lib/files/disk.ts';
import { Turns } from '../../freezing/turns.ts';
import { mayTakeOver, mustBeHere } from '../../lib/volumes.ts';
import type { ImageFiles } from './image-files.ts';
import { sendArchive } from '../../../../lib/docker/send-archive.ts';
import { isPresent } from '../../../../lib/files/is-present.ts';

/** Prepares volumes for images that manage the owners of their files themselves. */
export class ImageVolumes {
  /** By folder. Dynos that share a volume start at the same time, and may have different images. */
  readonly #turns = new Turns();

  async prepare(volume: VolumeMount, image: ImageFiles, user: Owner): Promise<void> {
    if (volume.isReadOnly === true) return;
    using turn = this.#turns.take([volume.source], 'alone');
    await turn.ready;
    await prepare(volume, image, user);
  }
}

async function prepare(volume: VolumeMount, image: ImageFiles, user: Owner): Promise<void> {
  const { source, path } = volume;
  if (!mayChangeOwners()) {
    throw new PlatformError(
      'unavailable',
      `Cannot mount a volume at "${path}": this agent may not change the owners of files`,
      {
        hint: 'Run the agent as a service (`kith service:install`) or as root',
      },
    );
  }
  await mustBeHere(volume);
  // A seed is complete before its first file enters the volume, so the next start can finish an interrupted move.
  const seed = `${source}.seed`;
  if (!isPresent(seed) && (await isEmptyFolder(source))) await copySeed(image, volume, seed);
  const mayOwn = await mayTakeOver(volume);
  if (isPresent(seed)) await (mayOwn || !(await isEmptyFolder(seed)) ? moveSeed(seed, source) : rmdir(seed));
  const folder = await stat(source);
  if (mayWrite(user, folder) || !mayOwn) return;
  await run(
    'chown',
    ['-hR', `--from=+${folder.uid}`, '--', `+${user.uid}:+${user.gid}`, source],
    UNTIL_STUCK,
  );
}

async function copySeed(
  image: ImageFiles,
  { path, hasOtherWriters }: VolumeMount,
  seed: string,
): Promise<void> {
  const partial = `${seed}.partial`;
  await rm(partial, { recursive: true, force: true });
  try {
    // As with Docker, a folder that the image lacks belongs to root.
    await mkdir(partial);
    await chown(partial, 0, 0);
    await chmod(partial, 0o755);
    const archive = await image.folder(path);
    // Another image may have set the permissions of a shared volume.
    if (archive === null && hasOtherWriters === true) return;
    if (archive !== null) await sendArchive(archive, (tar) => unpackFolder([tar], partial));
    await replaceFolder(seed, partial);
  } finally {
    await rm(partial, { recursive: true, force: true });
  }
}

/** Keeps the volume's folder itself, because another dyno may have it mounted. */
async function moveSeed(seed: string, source: string): Promise<void> {
  const { uid, gid, mode } = await stat(seed);
  await chown(source, uid, gid);
  await chmod(source, mode);
  for (const name of await readdir(seed)) await rename(join(seed, name), join(source, name));
  await syncFolder(source);
  await rmdir(seed);
}

function mayWrite({ uid, gid }: Owner, folder: Stats): boolean {
  if (uid === 0 || uid === folder.uid) return true;
  return (folder.mode & (gid === folder.gid ? 0o020 : 0o002)) !== 0;
}
