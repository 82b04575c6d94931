/*
 * Reaches files in a tree that a dyno controls. A handle is an O_PATH descriptor: it pins one inode without opening
 * it, so it never follows a link or waits for a FIFO. Each step resolves one name, so depth has no limit.
 * Names are latin1 strings, with one character for each byte.
 */
import { constants, type Dirent, opendirSync, openSync } from 'node:fs';
import { systemCall, unless } from '../../../lib/files/system-calls.ts';

export const O_PATH = 0o10000000;
const SEEK_DATA = 3;
const AT_FDCWD = -100;
const UTIME_OMIT = (1n << 30n) - 2n;
const SECOND_NS = 1_000_000_000n;
const PATH_BYTES_MAX = 4096;

/** Leads to the handle's own inode, even if that is a symlink. */
export function pathOf(handle: number): string {
  return `/proc/self/fd/${handle}`;
}

/** Only for calls that do not follow the last name, such as `lstat`, `link`, `rename` and `unlink`. */
export function pathIn(folder: number, name: string): Buffer {
  return Buffer.from(`${pathOf(folder)}/${name}`, 'latin1');
}

export function openRoot(path: string): number {
  return openSync(path, O_PATH | constants.O_DIRECTORY);
}

/** Returns null if the name is gone. */
export function openHandle(folder: number, name: string): number | null {
  return unless(['ENOENT'], () => openSync(pathIn(folder, name), O_PATH | constants.O_NOFOLLOW));
}

/** The handle must be a regular file. Leaves its access time alone if the agent may. */
export function openToRead(handle: number): number {
  const flags = constants.O_RDONLY | constants.O_NONBLOCK;
  const path = pathOf(handle);
  return unless(['EPERM'], () => openSync(path, flags | constants.O_NOATIME)) ?? openSync(path, flags);
}

export function* namesIn(folder: number, isWanted?: (entry: Dirent) => boolean): Generator<string> {
  // If a listing has no file types, Node calls `lstat` with each name, and would encode a string as UTF-8.
  const dir = opendirSync(pathOf(folder), { encoding: 'buffer' as BufferEncoding, bufferSize: 256 });
  try {
    for (let entry = dir.readSync(); entry !== null; entry = dir.readSync())
      if (isWanted?.(entry) !== false) yield Buffer.from(entry.name).toString('latin1');
  } finally {
    dir.closeSync();
  }
}

export function targetOf(symlink: number): string {
  const target = Buffer.allocUnsafe(PATH_BYTES_MAX);
  return target.toString('latin1', 0, systemCall('readlinkat', symlink, '', target, target.length));
}

/** The first offset from `offset` on that is not in a hole. */
export function nextData(fd: number, offset: number): number | null {
  return unless(['ENXIO'], () => systemCall('lseek', fd, offset, SEEK_DATA));
}

/** Node's `utimes` loses the nanoseconds. */
export function setMtime(handle: number, mtimeNs: bigint): void {
  const rest = ((mtimeNs % SECOND_NS) + SECOND_NS) % SECOND_NS;
  const times = BigInt64Array.of(0n, UTIME_OMIT, (mtimeNs - rest) / SECOND_NS, rest);
  systemCall('utimensat', AT_FDCWD, pathOf(handle), times, 0);
}
