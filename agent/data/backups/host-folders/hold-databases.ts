/*
 * Takes the locks of a reader on SQLite databases in WAL mode, in a folder's helper process. Their programs go on writing
 * to the log, but make no checkpoint, so the database file stays as it is. Nothing is written or created.
 * A database with a rollback journal is never held, because a reader stops all its writers.
 * @see https://www.sqlite.org/walformat.html#locks
 */
import { constants, type FileHandle, open } from 'node:fs/promises';
import { splitPath } from '../../../../src/api/files/raw-path.ts';
import { SQLITE } from '../../../../src/lib/restores/files-together.ts';
import { systemCall } from '../../../lib/files/system-calls.ts';
import { pause } from '../../../lib/waiting/pause.ts';
import { pathIn } from '../../lib/volume-files/handles.ts';
import { entryAt, headOf, openFolder } from './pinned-folders.ts';

/** The log grows meanwhile. */
const HOLD_MS_MAX = 10 * 60_000;
const RETRY_MS = 20;
/** Unlike F_SETLK, this lock survives when the process closes another descriptor of the file. */
const F_OFD_SETLK = 37;
/** The last connection needs this range for itself, to make a checkpoint as it closes. */
const SHARED_RANGE = { start: 0x4000_0002, bytes: 510 };
/** Every other checkpoint needs this byte of the index. */
const FIRST_READER = { start: 123, bytes: 1 };
const WAL_MODE = { offset: 18, value: 2 };

const holds = new Map<string, AbortController>();

/** Resolves after `releaseDatabases`, or at the time limit. */
export async function holdDatabases(key: string, root: string, paths: readonly string[]): Promise<void> {
  const end = new AbortController();
  using _ = setTimeout(() => end.abort(), HOLD_MS_MAX);
  holds.set(key, end);
  await Promise.allSettled(paths.map((path) => hold(root, path, end.signal)));
  holds.delete(key);
}

export async function releaseDatabases(key: string): Promise<void> {
  holds.get(key)?.abort();
}

async function hold(root: string, path: string, signal: AbortSignal): Promise<void> {
  const { parent, name } = splitPath(path);
  await using folder = await openFolder(root, parent);
  if (folder === null || !(await usesLog(folder, name))) return;
  await using locks = new AsyncDisposableStack();
  locks.use(await lockShared(folder, name, SHARED_RANGE, signal));
  // The index exists only once a program has the database open.
  locks.use(await lockShared(folder, name + SQLITE.index, FIRST_READER, signal));
  await pause(HOLD_MS_MAX, signal);
}

/** An encrypted database has no header. */
async function usesLog(folder: FileHandle, name: string): Promise<boolean> {
  const head = await headOf(folder, name, WAL_MODE.offset + 1);
  return head.toString('latin1').startsWith(SQLITE.magic)
    ? head[WAL_MODE.offset] === WAL_MODE.value
    : (await entryAt(folder, `${name}-wal`)) !== null;
}

/** Tries until it has the lock, or the signal ends the hold. */
async function lockShared(
  folder: FileHandle,
  name: string,
  { start, bytes }: typeof SHARED_RANGE,
  signal: AbortSignal,
): Promise<FileHandle | null> {
  // A `struct flock`, in which zeros stand for F_RDLCK and SEEK_SET.
  const range = BigInt64Array.of(0n, BigInt(start), BigInt(bytes), 0n);
  const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
  for (; !signal.aborted; await pause(RETRY_MS, signal)) {
    const file = await open(pathIn(folder.fd, name), flags).catch(() => null);
    if (file === null) continue;
    try {
      systemCall('fcntlLock', file.fd, F_OFD_SETLK, range);
      return file;
    } catch {
      await file.close();
    }
  }
  return null;
}
