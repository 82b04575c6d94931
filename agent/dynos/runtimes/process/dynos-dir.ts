import { chmod, lstat, mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { PlatformError } from '../../../../src/errors.ts';
import { unlessMissing } from '../../../lib/files/disk.ts';

/**
 * Creates the parent of the dynos' directories. Normally this is the private DIR/keeper/dynos, from which bubblewrap
 * mounts them. Dynos with their own users but no namespaces must reach their files by path. For them the parent is
 * outside DIR, traversable but not listable, and each dyno's files are private.
 */
export async function makeDynosDir(dir: string, owner: string, mustBePassable: boolean): Promise<string> {
  if (!mustBePassable) {
    const inside = insideDir(dir);
    await mkdir(inside, { recursive: true, mode: 0o700 });
    return inside;
  }
  const outside = outsideDir(owner);
  await mkdir(outside, { recursive: true });
  if (!(await isOurs(outside))) {
    throw new PlatformError(
      'internal',
      `Cannot store dyno files in "${outside}": it belongs to another user`,
      {
        hint: 'Remove it, or install bubblewrap',
      },
    );
  }
  await chmod(outside, 0o711);
  return outside;
}

/** Directories of dynos not in `kept`, in both locations that a previous agent may have used. */
export async function leftoverDirs(dir: string, owner: string, kept: ReadonlySet<string>): Promise<string[]> {
  const parents = [insideDir(dir), outsideDir(owner)];
  const lists = await Promise.all(
    parents.map(async (parent) => {
      const names = (await isOurs(parent)) ? await readdir(parent) : [];
      return names.filter((name) => !kept.has(name)).map((name) => join(parent, name));
    }),
  );
  return lists.flat();
}

/** Call only when no dyno is left. */
export async function removeDynosDirs(dir: string, owner: string): Promise<void> {
  for (const path of [insideDir(dir), outsideDir(owner)]) {
    if (await isOurs(path)) await rm(path, { recursive: true, force: true });
  }
}

/** /var/tmp is world-writable, so never trust or empty a symlink or another user's directory there. */
async function isOurs(path: string): Promise<boolean> {
  const found = await unlessMissing(lstat(path));
  return found !== null && found.isDirectory() && found.uid === process.getuid?.();
}

function insideDir(dir: string): string {
  return join(dir, 'keeper', 'dynos');
}

function outsideDir(owner: string): string {
  return join('/var/tmp', `kith-${owner}`);
}
