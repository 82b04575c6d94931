/* Applies src/lib/restores/files-together.ts to a volume. */
import type { Stats } from 'node:fs';
import { childPath } from '../../../src/api/files/raw-path.ts';
import {
  databaseOf,
  isSetting,
  journalNames,
  mayBeDatabase,
  WHOLE_MARKS,
  wholeKind,
} from '../../../src/lib/restores/files-together.ts';
import { PlatformError } from '../../../src/errors.ts';
import { entryIn, parentsOf } from './entry-in.ts';

type Whole = { readonly path: string; readonly noun: string };

/**
 * Refuses to change a part of a database in the volume at `root`.
 * @param guardsGit whether a git repository counts too. Users have reasons to delete its files, such as a stale lock
 */
export async function mustStandAlone(
  root: string,
  path: string,
  verb = 'restore',
  guardsGit = true,
): Promise<void> {
  const whole = isSetting(path) ? null : await wholeAround(root, path, guardsGit);
  if (whole === null) return;
  throw new PlatformError('conflict', `Cannot ${verb} "${path}" alone: that would damage its ${whole.noun}`, {
    hint:
      verb !== 'restore'
        ? "Use the database's own tools in the console"
        : `Restore ${whole.path === '' ? 'the whole volume' : `"${whole.path}"`} instead`,
  });
}

/** Whether the file may be a SQLite database, and `others` has a journal of that name. */
export async function hasJournal(root: string, path: string, others: string = root): Promise<boolean> {
  if (!(await isDatabase(root, path))) return false;
  for (const name of journalNames(path)) if ((await statsOf(others, name))?.isFile() === true) return true;
  return false;
}

export async function isDatabase(root: string, path: string): Promise<boolean> {
  const stats = await statsOf(root, path);
  return stats?.isFile() === true && mayBeDatabase(stats.size);
}

async function wholeAround(root: string, path: string, guardsGit: boolean): Promise<Whole | null> {
  for (const folder of ['', ...parentsOf(path)]) {
    if (folder !== '' && (await statsOf(root, folder))?.isDirectory() !== true) return null;
    const marks = new Set<string>();
    for (const name of WHOLE_MARKS)
      if ((await statsOf(root, childPath(folder, name))) !== null) marks.add(name);
    const kind = wholeKind(folder, (name) => marks.has(name));
    if (kind === 'data_directory') return { path: folder, noun: 'database' };
    if (kind === 'repository' && guardsGit) return { path: folder, noun: 'git repository' };
  }
  const database = databaseOf(path);
  return database !== null && (await isDatabase(root, database))
    ? { path: database, noun: 'database' }
    : null;
}

async function statsOf(root: string, path: string): Promise<Stats | null> {
  const entry = await entryIn(root, path);
  return entry.tag === 'found' ? entry.stats : null;
}
