import type { Stats } from 'node:fs';
import { lchown, lstat, mkdir, rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { run, UNTIL_STUCK } from '../../../outside/run.ts';
import { syncFileSystem } from '../../../outside/replace.ts';
import { PlatformError } from '../../../src/errors.ts';
import { entryIn, parentsOf } from '../lib/entry-in.ts';
import { mayChangeOwners } from '../../lib/processes/capabilities.ts';
import { dropSwap, readSwap, recordSwap, type Swap, swapRecordsIn, type Trees } from './swap-record.ts';

/**
 * Moves `paths` from `live` to `trash`, and those that `staged` has to `live`. A failure undoes the moves, and after a
 * kill `finishSwaps` completes them. No dyno may run meanwhile, because it could replace a checked folder with a link.
 */
export async function swapEntries(trees: Trees, paths: readonly string[]): Promise<void> {
  await mustHaveFolders(trees.live, paths);
  const incoming: string[] = [];
  for (const path of paths) if (await has(trees.staged, path)) incoming.push(path);
  const swap = { ...trees, paths, incoming };
  try {
    // The record takes a missing staged entry for a restored one, so all must be durable first.
    await syncFileSystem(trees.staged);
    await recordSwap(swap);
    await finish(swap);
  } finally {
    await dropSwap(trees.staged);
  }
}

/** Completes the interrupted swaps that were staged in `dir`. One that fails is undone, and never repeated. */
export async function finishSwaps(dir: string, onFailure: (error: unknown) => void): Promise<void> {
  for (const staged of await swapRecordsIn(dir)) {
    await readSwap(staged).then(finish).catch(onFailure);
    await dropSwap(staged);
  }
}

async function finish(swap: Swap): Promise<void> {
  await mustHaveFolders(swap.live, swap.paths);
  try {
    await moveIn(swap);
    await syncFileSystem(swap.live);
  } catch (error) {
    await moveBack(swap);
    await syncFileSystem(swap.live);
    throw error;
  }
}

async function moveIn({ staged, live, trash, paths, incoming }: Swap): Promise<void> {
  for (const path of paths) {
    const isRestored = incoming.includes(path) && !(await has(staged, path));
    if (isRestored || !(await has(live, path))) continue;
    await mkdir(dirname(join(trash, path)), { recursive: true, mode: 0o700 });
    await move(path, live, trash);
  }
  for (const path of incoming) {
    const entry = await entryIn(staged, path);
    if (entry.tag !== 'found') continue;
    await makeParents(live, path, entry.stats);
    await move(path, staged, live);
  }
}

async function moveBack({ staged, live, trash, paths, incoming }: Swap): Promise<void> {
  for (const path of incoming) if (!(await has(staged, path))) await move(path, live, staged);
  for (const path of paths) if (await has(trash, path)) await move(path, trash, live);
}

function move(path: string, from: string, to: string): Promise<void> {
  return rename(join(from, path), join(to, path));
}

async function has(root: string, path: string): Promise<boolean> {
  return (await entryIn(root, path)).tag === 'found';
}

/** Gives the staged files to the owner of the live folder. */
export async function ownLike(staged: string, live: string): Promise<void> {
  const { uid, gid } = await lstat(live);
  if (mayChangeOwners()) await run('chown', ['-hR', '--', `+${uid}:+${gid}`, staged], UNTIL_STUCK);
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
