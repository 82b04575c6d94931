/*
 * What a folder's helper process does in a host folder (../folder-helper/). A dyno may change that folder at any moment,
 * so each step resolves one name in a pinned folder, and follows no link.
 */
import { createReadStream } from 'node:fs';
import { constants, type FileHandle, lstat, open, opendir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { RawEntry } from '../../../../src/api/files/folder-page.ts';
import { rawOf } from '../../../../src/api/files/raw-path.ts';
import { type Batch, BatchPlanner, type SavedEntry } from '../../../../src/data/backups/folder-batches.ts';
import { unlessMissing } from '../../../lib/files/disk.ts';
import { hasCode } from '../../../lib/files/system-calls.ts';
import { O_PATH, pathIn, pathOf } from '../../lib/volume-files/handles.ts';
import { addFiles, feedFile } from './add-files.ts';

export type PlanOrder = {
  readonly root: string;
  /** A file with one `SavedEntry` on each line, in the backup's order. */
  readonly listing: string;
  /** The only file or folder to restore. The listing begins with the folders above it. */
  readonly path: string | null;
  readonly overwrites: boolean;
  readonly batchBytesMax: number;
};

/** A folder of the backup, and what the host has there. */
type Level = {
  readonly path: string;
  readonly handle: FileHandle | null;
  readonly names: ReadonlySet<string>;
};

export const HOST_FOLDER_CALLS = {
  addFiles,
  feedFile,
  planRestore,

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
};

/** Compares names only, so it reads one listing for each folder and no file. */
async function planRestore({
  root,
  listing,
  path,
  overwrites,
  batchBytesMax,
}: PlanOrder): Promise<readonly Batch[]> {
  const planner = new BatchPlanner(batchBytesMax);
  const levels = [await levelOf('', await open(root, O_PATH | constants.O_DIRECTORY))];
  try {
    for await (const line of createInterface(createReadStream(listing))) {
      const entry = JSON.parse(line) as SavedEntry;
      const slash = entry.path.lastIndexOf('/');
      const [parent, name] = [entry.path.slice(0, Math.max(slash, 0)), rawOf(entry.path.slice(slash + 1))];
      while (levels.length > 1 && levels.at(-1)?.path !== parent) await levels.pop()?.handle?.close();
      const { handle, names } = levels.at(-1) as Level;
      const isPresent = names.has(name);
      if (entry.path === path) planner.split();
      planner.add(entry, overwrites || !isPresent);
      if (entry.isFolder)
        levels.push(
          await levelOf(entry.path, isPresent && handle !== null ? await enter(handle, name) : null),
        );
    }
    return planner.finish();
  } finally {
    for (const { handle } of levels) await handle?.close();
  }
}

/** Empty if the path does not exist. The time is in whole ms, as from a backup. */
async function describe(root: string, path: string): Promise<readonly RawEntry[]> {
  const names = path.split('/');
  await using opened = new AsyncDisposableStack();
  let folder: FileHandle | null = opened.use(await open(root, O_PATH | constants.O_DIRECTORY));
  for (const name of names.slice(0, -1)) folder &&= opened.use(await enter(folder, name));
  const stats =
    folder && (await unlessMissing(lstat(pathIn(folder.fd, names.at(-1) ?? ''), { bigint: true })));
  if (stats === null) return [];
  const type = stats.isDirectory()
    ? 'folder'
    : stats.isFile()
      ? 'file'
      : stats.isSymbolicLink()
        ? 'link'
        : 'other';
  return [{ name: path, type, bytes: Number(stats.size), modifiedAt: Number(stats.mtimeMs) }];
}

async function levelOf(path: string, handle: FileHandle | null): Promise<Level> {
  const names = handle === null ? [] : await readdir(pathOf(handle.fd), 'buffer');
  return { path, handle, names: new Set(names.map((name) => name.toString('latin1'))) };
}

function enter(folder: FileHandle, name: string): Promise<FileHandle | null> {
  return open(pathIn(folder.fd, name), O_PATH | constants.O_DIRECTORY | constants.O_NOFOLLOW).catch(
    (error: unknown) => (hasCode(error, ['ENOENT', 'ENOTDIR', 'ELOOP']) ? null : Promise.reject(error)),
  );
}
