/*
 * All that backups do with a folder. Arguments and results are plain data, so the calls can run in another process.
 * After apt has replaced the files, a running agent starts the new helper. So add calls, and never change one.
 */
import { createHash } from 'node:crypto';
import { createReadStream, type RmOptions } from 'node:fs';
import {
  appendFile,
  type FileHandle,
  open,
  readdir,
  readFile,
  realpath,
  rm,
  stat,
  statfs,
  unlink,
  writeFile,
} from 'node:fs/promises';
import { join, relative } from 'node:path';
import { makeFolderDurably, moveDurably, syncFolder } from '../../../../outside/replace.ts';
import { PacedFile } from '../../../lib/files/paced-file.ts';
import { HOST_FOLDER_CALLS } from '../host-folders/folder-calls.ts';
import { makeFolderAs, passRightsOn, widen } from './folder-rights.ts';

type Entry = {
  readonly size: number;
  readonly mtimeMs: number;
  readonly dev: number;
  readonly isFile: boolean;
  readonly mode: number;
};
type Space = { readonly totalBytes: number; readonly freeBytes: number };

export type FileCalls = typeof DIRECT_CALLS;
export type Call = {
  readonly id: number;
  readonly name: keyof FileCalls;
  readonly values: readonly unknown[];
};
export type Answer = {
  readonly id: number;
  readonly hasOpenFiles: boolean;
  readonly result?: unknown;
  readonly error?: Pick<NodeJS.ErrnoException, 'message' | 'code' | 'syscall'>;
};

/** By the caller's random key. Unlike a descriptor, that cannot mean another file in the next helper. */
const opened = new Map<string, FileHandle>();
const paced = new Map<string, PacedFile>();
/** See statfs(2). A mounted cloud drive may upload the whole file at each sync, so FUSE is not paced. */
const FUSE = 0x65735546;

/** In the agent, use these only for its data directory. */
export const DIRECT_CALLS = {
  ...HOST_FOLDER_CALLS,
  bornAt: async (path: string): Promise<number> => Math.max(0, Math.floor((await stat(path)).birthtimeMs)),
  makeFolderDurably,
  makeFolderAs,
  passRightsOn,
  moveDurably,
  syncFolder,
  realpath: (path: string): Promise<string> => realpath(path),
  names: (path: string): Promise<string[]> => readdir(path),
  pathsBelow: (path: string): Promise<string[]> => readdir(path, { recursive: true }),
  readText: (path: string): Promise<string> => readFile(path, 'utf8'),
  writeText: (path: string, text: string): Promise<void> => writeFile(path, text, { flush: true }),
  appendFile: (path: string, bytes: Uint8Array): Promise<void> => appendFile(path, bytes),
  unlink: (path: string): Promise<void> => unlink(path),
  rm: (path: string, options?: RmOptions): Promise<void> => rm(path, options),

  async stat(path: string): Promise<Entry> {
    const found = await stat(path);
    return {
      size: found.size,
      mtimeMs: found.mtimeMs,
      dev: found.dev,
      isFile: found.isFile(),
      mode: found.mode,
    };
  },

  async space(path: string): Promise<Space> {
    const { blocks, bavail, bsize } = await statfs(path);
    return { totalBytes: blocks * bsize, freeBytes: bavail * bsize };
  },

  async filesBelow(folder: string): Promise<string[]> {
    return (await readdir(folder, { recursive: true, withFileTypes: true }))
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => relative(folder, join(parentPath, name)));
  },

  async sha256(path: string): Promise<string> {
    const sum = createHash('sha256');
    for await (const chunk of createReadStream(path)) sum.update(chunk as Buffer);
    return sum.digest('hex');
  },

  async open(key: string, path: string, flags: 'r' | 'a' | 'wx', mode?: number): Promise<void> {
    opened.set(key, await open(path, flags, mode ?? 0o600));
    if (flags === 'wx' && mode !== undefined) await widen(mustBeOpen(key), mode);
    if (flags === 'wx' && (await statfs(path).catch(() => null))?.type !== FUSE)
      paced.set(key, new PacedFile(path));
  },

  /** Returns fewer bytes only at the end of the file. */
  async read(key: string, offset: number, bytes: number): Promise<Buffer> {
    const piece = Buffer.allocUnsafe(bytes);
    let filled = 0;
    while (filled < bytes) {
      const { bytesRead } = await mustBeOpen(key).read(piece, filled, bytes - filled, offset + filled);
      if (bytesRead === 0) break;
      filled += bytesRead;
    }
    return piece.subarray(0, filled);
  },

  async append(key: string, bytes: Uint8Array): Promise<void> {
    for await (const slice of paced.get(key)?.slices(bytes) ?? [bytes])
      await mustBeOpen(key).appendFile(slice);
  },

  truncate: (key: string, bytes: number): Promise<void> => mustBeOpen(key).truncate(bytes),
  sync: (key: string): Promise<void> => mustBeOpen(key).sync(),

  async close(key: string): Promise<void> {
    const file = mustBeOpen(key);
    opened.delete(key);
    paced.delete(key);
    await file.close();
  },
};

export async function answerCall({ id, name, values }: Call): Promise<Answer> {
  try {
    const result: unknown = await Reflect.apply(DIRECT_CALLS[name], null, values);
    return { id, hasOpenFiles: opened.size > 0, result };
  } catch (cause) {
    // An `Error` would lose its code on the way.
    const { message, code, syscall } = cause as NodeJS.ErrnoException;
    return { id, hasOpenFiles: opened.size > 0, error: { message, code, syscall } };
  }
}

/** Passes every call to `send`. */
export function callsThrough(
  send: (name: Call['name'], values: Call['values']) => Promise<unknown>,
): FileCalls {
  const names = Object.keys(DIRECT_CALLS) as Call['name'][];
  const calls = names.map((name) => [name, (...values: unknown[]) => send(name, values)]);
  return Object.fromEntries(calls) as FileCalls;
}

function mustBeOpen(key: string): FileHandle {
  const file = opened.get(key);
  if (file === undefined) throw new Error('The transfer of the file was interrupted');
  return file;
}
