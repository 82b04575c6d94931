/* Reads a tree that a dyno may change at any moment. Paths are raw (src/api/files/raw-path.ts). */
import type { BigIntStats, Dirent, Stats } from 'node:fs';
import { constants, type FileHandle, lstat, open, opendir, readlink } from 'node:fs/promises';
import { basename } from 'node:path';
import { pipeline, Readable } from 'node:stream';
import { createZstdCompress } from 'node:zlib';
import { NO_DEADLINE, RunError } from '../../../../outside/run.ts';
import type { FolderResource } from '../../../../src/api/files/file-types.ts';
import { FolderPage, type FolderQuery, type RawEntry } from '../../../../src/api/files/folder-page.ts';
import { shownOf, splitPath } from '../../../../src/api/files/raw-path.ts';
import { notFound, PlatformError } from '../../../../src/errors.ts';
import type { FileContent } from '../../../../src/interfaces/file-browser.ts';
import { tarOutput } from '../../../lib/archives/folder-tar.ts';
import { PACK_VOLUME } from '../../lib/volume-tar.ts';
import { unlessMissing } from '../../../lib/files/disk.ts';
import { O_PATH, pathIn, pathOf } from '../../lib/volume-files/handles.ts';
import { SQLITE } from '../../../../src/lib/restores/files-together.ts';
import type { Chunks } from '../parts.ts';
import { DELETING } from '../../../lib/files/disk-copies.ts';

export const ANY_TYPE = ['file', 'folder', 'link', 'other'] as const;
const CHUNK_BYTES = 256 * 1024;
/** tar's status if files changed or vanished while it read them. */
const TAR_CHANGED = 1;
const NOUNS = {
  folder: 'a folder',
  file: 'a file',
  link: 'a link',
  other: 'a pipe, socket or device',
} as const;

/** Pins one entry as in lib/volume-files/handles.ts, but without blocking the agent while a disk wakes up. */
export async function pin(
  root: string,
  path: string,
  types: readonly RawEntry['type'][],
): Promise<FileHandle> {
  const names = path === '' ? [] : path.split('/');
  let handle = await unlessMissing(open(root, O_PATH | constants.O_DIRECTORY));
  if (handle === null) throw notFound('file', 'These files are not on their host any more');
  for (const [depth, name] of names.entries()) {
    await using folder: FileHandle = handle;
    mustBe(await folder.stat(), names.slice(0, depth).join('/'), ['folder']);
    handle = await pinIn(folder, name);
    if (handle === null) throw notFound('file', `Cannot find the file or folder "${shownOf(path)}"`);
  }
  try {
    mustBe(await handle.stat(), path, types);
    return handle;
  } catch (error) {
    await handle.close();
    throw error;
  }
}

export function pinIn(folder: FileHandle, name: string): Promise<FileHandle | null> {
  return unlessMissing(open(pathIn(folder.fd, name), O_PATH | constants.O_NOFOLLOW));
}

export function mustBe(stats: Stats, path: string, types: readonly RawEntry['type'][]): void {
  const type = typeOf(stats);
  if (types.includes(type)) return;
  throw new PlatformError(
    'conflict',
    `"${shownOf(path)}" is ${NOUNS[type]}, not ${types.map((each) => NOUNS[each]).join(' or ')}`,
    {
      hint: type === 'link' ? 'The file browser follows no links. Open its target instead' : undefined,
    },
  );
}

export async function listFolder(
  root: string,
  query: FolderQuery,
  signal: AbortSignal,
): Promise<FolderResource> {
  await using folder = await pin(root, query.path, ['folder']);
  const page = new FolderPage(query);
  for await (const entry of entriesIn(folder, signal)) page.add(entry);
  const entries: RawEntry[] = [];
  for (const { name } of page.entries()) {
    const stats = await unlessMissing(lstat(pathIn(folder.fd, name)));
    if (stats !== null)
      entries.push({ name, type: typeOf(stats), bytes: stats.size, modifiedAt: stats.mtimeMs });
  }
  return page.resource(entries);
}

export async function* entriesIn(folder: FileHandle, signal: AbortSignal): AsyncGenerator<RawEntry> {
  const options = { encoding: 'buffer' as BufferEncoding, bufferSize: 1024 };
  for await (const entry of await opendir(pathOf(folder.fd), options)) {
    signal.throwIfAborted();
    yield { name: Buffer.from(entry.name).toString('latin1'), type: typeOf(entry) };
  }
}

export async function readEntry(root: string, path: string): Promise<FileContent> {
  await using entry = await pin(root, path, ['file', 'folder']);
  const stats = await entry.stat();
  const { parent, name } = splitPath(path);
  await using folder = await pin(root, parent, ['folder']);
  // A database's latest commits may be only in its journal.
  const journals = stats.isFile() ? await journalsOf(folder, name) : [];
  if (stats.isDirectory() || journals.length > 0)
    return { isArchive: true, bytes: null, out: compressed(changingTar(root, parent, [name, ...journals])) };
  const file = await open(pathOf(entry.fd), constants.O_RDONLY | constants.O_NONBLOCK);
  const out = Readable.from(firstBytes(file, stats.size), { objectMode: false });
  // Closing a file that was only read loses nothing.
  out.once('close', () => void file.close().catch(() => undefined));
  return { isArchive: false, bytes: stats.size, out };
}

/** Packs an entry for a restore, with any SQLite journals. The names in the archive are relative to its parent. */
export async function packEntry(root: string, path: string): Promise<Readable> {
  await using entry = await pin(root, path, ANY_TYPE);
  const { parent, name } = splitPath(path);
  await using folder = await pin(root, parent, ['folder']);
  const journals = (await entry.stat()).isFile() ? await journalsOf(folder, name) : [];
  return compressed(tarOf(root, parent, [name, ...journals], PACK_VOLUME));
}

export async function journalsOf(folder: FileHandle, name: string): Promise<readonly string[]> {
  const found: string[] = [];
  for (const suffix of SQLITE.journals) {
    const journal = name + suffix;
    const stats = journal.length > 255 ? null : await unlessMissing(lstat(pathIn(folder.fd, journal)));
    // An empty rollback journal may stay for good, but an empty log shows that the database is open.
    if (stats?.isFile() === true && (stats.size > 0 || suffix === '-wal')) found.push(journal);
  }
  return found;
}

/** A log may grow without end, so the download has the length that the file had at first. */
async function* firstBytes(file: FileHandle, bytes: number): Chunks {
  for (let at = 0; at < bytes;) {
    const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(Math.min(CHUNK_BYTES, bytes - at)));
    if (bytesRead === 0)
      throw new PlatformError('conflict', 'The file was cut short while it was read', { hint: 'Try again' });
    at += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}

async function* changingTar(root: string, parent: string, names: readonly string[]): Chunks {
  await using top = await pin(root, '', ['folder']);
  try {
    yield* tarOf(root, parent, names, ['--format=posix', '--numeric-owner', '--sparse']);
  } catch (error) {
    if (!(error instanceof RunError && error.status === TAR_CHANGED)) throw error;
  }
  // To tar, the deletion of the whole copy looks like any other change.
  if (basename(await readlink(pathOf(top.fd))).includes(DELETING))
    throw notFound('file', 'This copy was deleted while it was read');
}

/** GNU tar starts in the pinned folder, and opens each name below it relative to its parent with O_NOFOLLOW. */
async function* tarOf(
  root: string,
  parent: string,
  names: readonly string[],
  flags: readonly string[],
): Chunks {
  await using folder = await pin(root, parent, ['folder']);
  const input = Readable.from(Buffer.from(names.map((name) => `./${name}\0`).join(''), 'latin1'));
  yield* tarOutput('.', [...flags, '--no-unquote', '--null', '--files-from=-'], {
    ...NO_DEADLINE,
    cwd: pathOf(folder.fd),
    input,
  });
}

function compressed(tar: Chunks): Readable {
  return pipeline(Readable.from(tar, { objectMode: false }), createZstdCompress(), () => undefined);
}

export function typeOf(entry: BigIntStats | Stats | Dirent): RawEntry['type'] {
  if (entry.isDirectory()) return 'folder';
  if (entry.isFile()) return 'file';
  return entry.isSymbolicLink() ? 'link' : 'other';
}
