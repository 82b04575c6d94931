import { readdir, stat } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { makeFolderDurably, moveDurably, syncFolder } from '../../../../outside/replace.ts';
import { unlessMissing } from '../../../lib/files/disk.ts';

export async function sizeOf(path: string): Promise<number | null> {
  return (await unlessMissing(stat(path)))?.size ?? null;
}

/** Relative to `folder`. */
export async function filesBelow(folder: string): Promise<readonly string[]> {
  const entries = await unlessMissing(readdir(folder, { recursive: true, withFileTypes: true }));
  return (entries ?? [])
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(folder, join(parentPath, name)));
}

/** Syncs both folders, so that a power cut cannot leave the file with two names. */
export async function moveFile(from: string, to: string): Promise<void> {
  await makeFolderDurably(dirname(to));
  await moveDurably(from, to);
  await syncFolder(dirname(from));
}
