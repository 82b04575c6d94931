import { execFile } from 'node:child_process';
import type { Stats } from 'node:fs';
import { lchown, lstat, mkdir, rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { PlatformError } from '../../src/errors.ts';
import { entryIn, parentsOf } from '../lib/files/entry-in.ts';
import { mayChangeOwners } from '../lib/processes/capabilities.ts';

type Trees = { readonly staged: string; readonly live: string; readonly trash: string };

/**
 * Moves `paths` from `live` to `trash`, and those that `staged` has to `live`. A failure undoes the moves. No dyno may
 * run meanwhile, because it could replace a checked folder with a link.
 */
export async function swapEntries({ staged, live, trash }: Trees, paths: readonly string[]): Promise<void> {
  await mustHaveFolders(live, paths);
  await using undo = new AsyncDisposableStack();
  const move = async (path: string, from: string, to: string): Promise<void> => {
    await rename(join(from, path), join(to, path));
    undo.defer(() => rename(join(to, path), join(from, path)));
  };
  for (const path of paths) {
    if ((await entryIn(live, path)).tag !== 'found') continue;
    await mkdir(dirname(join(trash, path)), { recursive: true, mode: 0o700 });
    await move(path, live, trash);
  }
  for (const path of paths) {
    const entry = await entryIn(staged, path);
    if (entry.tag !== 'found') continue;
    await makeParents(live, path, entry.stats);
    await move(path, staged, live);
  }
  await promisify(execFile)('sync', ['-f', live]);
  undo.move();
}

/** Gives the staged files to the owner of the live folder. */
export async function ownLike(staged: string, live: string): Promise<void> {
  const { uid, gid } = await lstat(live);
  if (mayChangeOwners()) await promisify(execFile)('chown', ['-hR', '--', `+${uid}:+${gid}`, staged]);
}

/** @throws PlatformError `conflict` if a link or a file stands where a path needs a folder */
export async function mustHaveFolders(live: string, paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    const entry = await entryIn(live, path);
    if (entry.tag !== 'blocked') continue;
    throw new PlatformError(
      'conflict',
      `Cannot restore "${path}": "${entry.by}" is now a link or a file, not a folder`,
      {
        hint: `Restore all of "${entry.by}" instead`,
      },
    );
  }
}

/** The restored entry's owner gets the new folders, so that the app can write next to it. */
async function makeParents(live: string, path: string, { uid, gid }: Stats): Promise<void> {
  for (const parent of parentsOf(path)) {
    if ((await entryIn(live, parent)).tag !== 'absent') continue;
    await mkdir(join(live, parent), { mode: 0o755 });
    if (mayChangeOwners()) await lchown(join(live, parent), uid, gid);
  }
}
