/* A dyno may change a host folder at any moment, so each step resolves one raw name in a pinned folder, and follows no link. */
import type { BigIntStats } from 'node:fs';
import { constants, type FileHandle, lstat, open, readdir } from 'node:fs/promises';
import { hasCode } from '../../../lib/files/system-calls.ts';
import { O_PATH, pathIn, pathOf } from '../../lib/volume-files/handles.ts';

/** A disk has no entry with a name that it does not allow. */
const ABSENT = ['ENOENT', 'ENOTDIR', 'ELOOP', 'ENAMETOOLONG', 'EINVAL', 'EILSEQ'];

/** Null unless the path leads through folders only. */
export async function openFolder(root: string, path: string): Promise<FileHandle | null> {
  const names = path === '' ? [] : path.split('/');
  const flagsAt = (depth: number): number =>
    (depth === names.length ? constants.O_RDONLY : O_PATH) | constants.O_DIRECTORY;
  let folder: FileHandle | null = await open(root, flagsAt(0));
  for (const [at, name] of names.entries()) {
    await using above: FileHandle = folder;
    folder = await unlessAbsent(open(pathIn(above.fd, name), flagsAt(at + 1) | constants.O_NOFOLLOW));
    if (folder === null) return null;
  }
  return folder;
}

export function entryAt(folder: FileHandle, name: string): Promise<BigIntStats | null> {
  return unlessAbsent(lstat(pathIn(folder.fd, name), { bigint: true }));
}

export async function headOf(folder: FileHandle, name: string, bytesMax: number): Promise<Buffer> {
  const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
  await using file = await open(pathIn(folder.fd, name), flags);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(bytesMax));
  return buffer.subarray(0, bytesRead);
}

export async function namesOf(folder: FileHandle): Promise<readonly string[]> {
  return (await readdir(pathOf(folder.fd), 'buffer')).map((name) => name.toString('latin1'));
}

function unlessAbsent<T>(call: Promise<T>): Promise<T | null> {
  return call.catch((error: unknown) => (hasCode(error, ABSENT) ? null : Promise.reject(error)));
}
