/* Damaged entries of the data directory move to `set-aside/`, which only the user empties. */
import { randomBytes } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { dirname, join, relative, resolve } from 'node:path';
import { makeFolderDurably, moveDurably, replaceFile, syncFolder } from '../../../outside/replace.ts';
import { listSome } from '../../../src/lib/text/list-some.ts';
import type { Problem } from '../../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../../src/monitoring/problems/problem.ts';
import { namesOf } from './disk.ts';
import { systemCall, unless } from './system-calls.ts';
import { removeTree } from './remove-tree.ts';

/** No reader takes this for a value. */
export const UNREADABLE_TEXT = '\0';

const FOLDER = 'set-aside';
/** The volumes may be on another disk. */
const VOLUMES_FOLDER = join('volumes', '.set-aside');
const AT_FDCWD = -100;
const RENAME_EXCHANGE = 2;

/**
 * @param name a path from the data directory
 * @param leave `damaged` puts a file with `UNREADABLE_TEXT` in its place, for a record that must not read as absent
 * @returns the new path
 */
export async function setAside(dataDir: string, name: string, leave: 'missing' | 'damaged'): Promise<string> {
  const folder = resolve(dataDir, name.startsWith('volumes/') ? VOLUMES_FOLDER : FOLDER);
  const path = resolve(dataDir, name);
  const kept = join(folder, `${name.replaceAll('/', '+').slice(-200)}.${randomBytes(3).toString('hex')}`);
  await makeFolderDurably(folder);
  if (leave === 'missing' || !(await exchangeForDamaged(path, kept))) {
    await moveDurably(path, kept);
    if (leave === 'damaged') await replaceFile(path, UNREADABLE_TEXT);
  }
  await syncFolder(dirname(path));
  return kept;
}

/** Removes a folder of unfinished work. A damaged entry in it may refuse that, but the folder can still move. */
export async function clearLeftovers(dataDir: string, path: string): Promise<void> {
  await removeTree(path).catch(() => setAside(dataDir, relative(dataDir, path), 'missing'));
}

export async function setAsideProblems(dataDir: string, host: string): Promise<readonly Problem[]> {
  for (const path of [FOLDER, VOLUMES_FOLDER].map((folder) => join(dataDir, folder))) {
    const names = (await namesOf(path)).map((name) => name.replace(/\.\w+$/, '').replaceAll('+', '/'));
    if (names.length > 0)
      return [problem('files_set_aside', { host, path, names: listSome([...new Set(names)]) })];
  }
  return [];
}

/** One step, so that a crash cannot leave the record absent. False if the file system cannot do that. */
async function exchangeForDamaged(path: string, kept: string): Promise<boolean> {
  await replaceFile(kept, UNREADABLE_TEXT);
  const [from, to] = [Buffer.from(`${path}\0`), Buffer.from(`${kept}\0`)];
  const exchange = (): number => systemCall('renameat2', AT_FDCWD, from, AT_FDCWD, to, RENAME_EXCHANGE);
  const isDone = unless(['EINVAL', 'ENOSYS'], exchange) !== null;
  await (isDone ? syncFolder(dirname(kept)) : rm(kept));
  return isDone;
}
