/*
 * Tells restic what to read. It stores a symbolic link as a link, except on the way to a path that it was given. If it gets
 * a folder and also a path below, it reads all of each folder on that way. So one path inside a link makes it follow that link.
 */
import { closeSync } from 'node:fs';
import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { StillTree } from '../../../../src/interfaces/still-trees.ts';
import { namesIn, openRoot } from '../../lib/volume-files/handles.ts';
import { readXattrs } from '../../lib/volume-files/xattrs.ts';

/** `top` is the name of the snapshot's only folder. */
export type BackupPaths = AsyncDisposable & {
  readonly cwd: string;
  readonly args: readonly string[];
  readonly top: string;
};

/**
 * Names the folder from its parent, because a backup of "." lacks the root's owner and mode, and fails if it is empty.
 * @param wanted the top folder of the parent snapshot, whose files restic finds only under the same paths. It differs once
 * a volume and its live copy have changed places
 */
export async function backupPaths(
  { folder, inPlace = [] }: StillTree,
  wanted: string | undefined,
  temporary: string,
): Promise<BackupPaths> {
  const name = wanted === undefined || wanted === basename(folder) ? null : nameToFollow(folder);
  const [top, below] =
    wanted === undefined || name === null ? [basename(folder), inPlace] : [wanted, [`/${name}`, ...inPlace]];
  if (below.length === 0)
    return { cwd: dirname(folder), args: [`./${top}`], top, async [Symbol.asyncDispose]() {} };
  const dir = await mkdtemp(join(temporary, 'paths-'));
  const list = join(dir, '.list');
  // A search for backups takes the top folder from a snapshot's first path.
  await writeFile(list, ['', ...new Set(below)].map((path) => `./${top}${path}\0`).join(''), 'latin1');
  if (name !== null) await symlink(folder, join(dir, top));
  return {
    cwd: name === null ? dirname(folder) : dir,
    args: [`--files-from-raw=${list}`],
    top,
    [Symbol.asyncDispose]: () => rm(dir, { recursive: true, force: true }),
  };
}

/** Null if a link cannot stand for the folder. Newer versions of restic would take its attributes from the link. */
function nameToFollow(folder: string): string | null {
  using owned = new DisposableStack();
  const root = owned.adopt(openRoot(folder), closeSync);
  const [name = null] = readXattrs(root).length > 0 ? [] : namesIn(root);
  return name;
}
