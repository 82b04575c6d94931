/* What a folder's helper process does in a host folder (../folder-helper/). */
import type { BigIntStats, Dirent } from 'node:fs';
import { lstat, opendir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { RawEntry } from '../../../../src/api/files/folder-page.ts';
import { splitPath } from '../../../../src/api/files/raw-path.ts';
import { mayBeDatabase, SQLITE } from '../../../../src/lib/restores/files-together.ts';
import type { SavedEntry } from '../../../../src/lib/restores/saved-entry.ts';
import { hasCode } from '../../../lib/files/system-calls.ts';
import { pathOf } from '../../lib/volume-files/handles.ts';
import { applySteps, feedFile, isAsSaved } from './add-files.ts';
import { holdDatabases, releaseDatabases } from './hold-databases.ts';
import { entryAt, headOf, openFolder } from './pinned-folders.ts';

export const HOST_FOLDER_CALLS = {
  applySteps,
  feedFile,
  holdDatabases,
  releaseDatabases,

  /** A new file system has `lost+found`. */
  async hasEntries(root: string): Promise<boolean> {
    for await (const { name } of await opendir(root)) if (name !== 'lost+found') return true;
    return false;
  },

  /** Leaves out the paths that are gone. restic shows a name that is not UTF-8 with U+FFFD, so that cannot be checked. */
  async stillThere(root: string, paths: readonly string[]): Promise<readonly string[]> {
    const found: string[] = [];
    for (const path of paths) {
      const isGone = await lstat(join(root, path)).then(
        () => false,
        (error: unknown) => hasCode(error, ['ENOENT', 'ENOTDIR']) && !path.includes('\uFFFD'),
      );
      if (!isGone) found.push(path);
    }
    return found;
  },

  /** Those of these raw paths that exist. */
  async lookUp(root: string, paths: readonly string[]): Promise<readonly RawEntry[]> {
    const found: RawEntry[] = [];
    for (const path of paths) found.push(...(await describe(root, path)));
    return found;
  },

  /** Those of these raw paths that are SQLite databases. */
  async databasesAmong(root: string, paths: readonly string[]): Promise<readonly RawEntry[]> {
    const found: RawEntry[] = [];
    for (const path of paths) {
      const [entry] = await describe(root, path).catch(() => []);
      if (entry?.type !== 'file' || !mayBeDatabase(entry.bytes ?? 1)) continue;
      if (await isSqlite(root, path).catch(() => false)) found.push(entry);
    }
    return found;
  },

  /** The entries of the folder at a raw path. Those in `sized` have their size. */
  async entriesOf(root: string, path: string, sized: readonly string[]): Promise<readonly RawEntry[]> {
    await using folder = await openFolder(root, path);
    if (folder === null) return [];
    const [entries, isSized] = [[] as RawEntry[], new Set(sized)];
    for (const each of await readdir(pathOf(folder.fd), { encoding: 'buffer', withFileTypes: true })) {
      const name = each.name.toString('latin1');
      const stats = isSized.has(name) ? await entryAt(folder, name) : null;
      entries.push({ name, type: typeOf(each), ...(stats && { bytes: Number(stats.size) }) });
    }
    return entries;
  },

  /** Those of a folder's saved files that are still there, with the same size and time. */
  async unchanged(root: string, path: string, saved: readonly SavedEntry[]): Promise<readonly SavedEntry[]> {
    await using folder = await openFolder(root, path).catch(() => null);
    const found: SavedEntry[] = [];
    for (const each of saved)
      if (folder && isAsSaved(await entryAt(folder, each.name), each)) found.push(each);
    return found;
  },
};

/** Empty if the path does not exist. The time is in whole ms, as from a backup. */
async function describe(root: string, path: string): Promise<readonly RawEntry[]> {
  const { parent, name } = splitPath(path);
  await using folder = await openFolder(root, parent);
  const stats = folder && (await entryAt(folder, name));
  if (stats === null) return [];
  return [{ name: path, type: typeOf(stats), bytes: Number(stats.size), modifiedAt: Number(stats.mtimeMs) }];
}

/** An encrypted one counts if it has a log. */
async function isSqlite(root: string, path: string): Promise<boolean> {
  const { parent, name } = splitPath(path);
  await using folder = await openFolder(root, parent);
  if (folder === null) return false;
  const head = await headOf(folder, name, SQLITE.magic.length);
  return head.toString('latin1') === SQLITE.magic || (await entryAt(folder, `${name}-wal`)) !== null;
}

function typeOf(entry: BigIntStats | Dirent<Buffer>): RawEntry['type'] {
  if (entry.isDirectory()) return 'folder';
  if (entry.isFile()) return 'file';
  return entry.isSymbolicLink() ? 'link' : 'other';
}
