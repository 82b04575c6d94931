/*
 * A deleted or replaced entry keeps its path in the trash. The folders above it are wrappers: they were made for the
 * trash, so restoring one would remove all other files from the real folder. Paths are raw.
 */
import { lstat, mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { syncFolder, syncTree } from '../../../../outside/replace.ts';
import { rawOf, splitPath } from '../../../../src/api/files/raw-path.ts';
import { ANY_TYPE, listFolder, pin } from './disk-files.ts';

/** The sticky bit tells the wrappers of a deleted folder from that folder, which may be private too. */
const MARKED = 0o1700;
const UNMARKED = 0o700;
const MODE_BITS = 0o1777;
/** A SQLite database is replaced together with its three helper files. */
const REPLACED_TOGETHER_MAX = 4;

export function inTrash(trash: string, path: string): Buffer {
  return Buffer.from(`${rawOf(trash)}/${path}`, 'latin1');
}

export async function makeWrappers(trash: string, path: string): Promise<void> {
  await mkdir(inTrash(trash, splitPath(path).parent), { recursive: true, mode: MARKED });
  await syncTree(trash);
  await syncFolder(dirname(trash));
}

export async function isWrapper(trash: string, path: string, signal: AbortSignal): Promise<boolean> {
  await using entry = await pin(trash, path, ANY_TYPE);
  if (path === '') return true;
  const stats = await entry.stat();
  if (!stats.isDirectory() || stats.uid !== process.getuid?.()) return false;
  const mode = stats.mode & MODE_BITS;
  if (mode !== UNMARKED) return mode === MARKED;
  if (((await lstat(trash)).mode & MODE_BITS) === MARKED) return false;
  return (await listFolder(trash, { path, after: '', search: '' }, signal)).total <= REPLACED_TOGETHER_MAX;
}
