/* Finds and deletes the folders that this host has set aside. Each is named by its path from `volumes/`. */
import { DATABASE_ENGINES, replicates } from '../../../src/lib/databases/engines.ts';
import { hash } from 'node:crypto';
import { lstat, readdir, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { DiskCopy } from '../../../src/ledger/backups/copy-types.ts';
import { moveDurably } from '../../../outside/replace.ts';
import { isEmptyFolder } from './disk.ts';
import { isNoSpace } from './no-space.ts';
import { isPresent } from './is-present.ts';
import { parseDynoCopy } from '../../../src/lib/names/dyno-copy.ts';
import { readCopyNote } from './dyno-copy-note.ts';

export type LocalCopy = Omit<DiskCopy, 'kind' | 'peer'>;

/** Ends the name of a folder whose deletion has begun, so that nothing restores what is left of it. */
export const DELETING = '.deleting';
/** Whole volumes and single files each have this limit, so that many edits cannot hide a destroyed volume. */
export const COPIES_MAX = 1_000;
/** The list must fit into one reply to a peer. */
const [KEPT_MAX, DYNO_COPIES_MAX] = [100, 600];

/** The folders `TIME-VOLUME.COPY` in `volumes/.kept`. */
export async function keptFolders(dataDir: string): Promise<readonly LocalCopy[]> {
  const folders = (await foldersIn(dataDir, '.kept')).slice(0, KEPT_MAX);
  return Promise.all(folders.map((folder) => localCopy(dataDir, folder)));
}

/** Folders with a time in their name come newest first. */
export async function setAsideFolders(dataDir: string): Promise<readonly string[]> {
  const list = (parent: string): Promise<readonly string[]> => foldersIn(dataDir, parent);
  const clones = (await list('..')).filter((folder) => folder.startsWith('../volumes.copied-'));
  const cloned = clones.map(async (clone) => {
    const volumes = (await list(clone)).filter((folder) => !basename(folder).startsWith('.'));
    // After its volumes, a clone still has the original's trash and mirrors.
    return volumes.length > 0 ? volumes : [clone];
  });
  const parents = ['.trash', '.kept', ...(await list('.unclear'))];
  return (await Promise.all([...parents.map(list), ...cloned])).flat().reverse();
}

export function listedFolders(folders: readonly string[]): readonly string[] {
  const groups = Map.groupBy(folders, (folder) =>
    parseDynoCopy(folder) === null ? hasSingleFiles(folder) : 'dyno',
  );
  return [...groups].flatMap(([kind, group]) =>
    group.slice(0, kind === 'dyno' ? DYNO_COPIES_MAX : COPIES_MAX),
  );
}

export async function localCopy(dataDir: string, folder: string): Promise<LocalCopy> {
  const path = join(dataDir, 'volumes', folder);
  const copy = { id: idOfFolder(folder), folder, path, engine: null };
  if (hasSingleFiles(folder) || folder.endsWith(DELETING)) return copy;
  if (parseDynoCopy(folder) !== null) {
    const note = await readCopyNote(path);
    return note === null
      ? copy
      : { ...copy, trashed: { kept: note.kept, lost: note.lost, isLeft: note.isLeft } };
  }
  // The folder may have a million names, so they are not all read.
  for (const engine of DATABASE_ENGINES.filter(replicates))
    if ((await lstat(join(path, engine)).catch(() => null)) !== null) return { ...copy, engine };
  return { ...copy, isEmpty: await isEmptyFolder(path).catch(() => false) };
}

export async function deleteCopy(path: string): Promise<void> {
  const marked = path.endsWith(DELETING) ? path : path + DELETING;
  // A full disk may refuse the new name, and needs the deletion most.
  const doomed = await moveDurably(path, marked).then(
    () => marked,
    (error: unknown) => (isNoSpace(error) || !isPresent(path) ? path : Promise.reject(error)),
  );
  await rm(doomed, { recursive: true, force: true });
}

export function hasSingleFiles(folder: string): boolean {
  return /^\.unclear\/|\.(?:replaced|mended)$/.test(folder);
}

export function idOfFolder(folder: string): string {
  return (
    parseDynoCopy(folder)?.id ??
    hash('sha256', folder.replace(/^\.kept\//, '').replace(DELETING, '')).slice(0, 10)
  );
}

async function foldersIn(dataDir: string, parent: string): Promise<readonly string[]> {
  return (await namesIn(join(dataDir, 'volumes', parent))).toSorted().map((name) => `${parent}/${name}`);
}

function namesIn(dir: string): Promise<readonly string[]> {
  return readdir(dir).catch(() => []);
}
