import { chmod, copyFile, mkdir, open, realpath, symlink, type FileHandle } from 'node:fs/promises';
import { dirname, join, posix, sep } from 'node:path';
import type { Readable } from 'node:stream';
import { PlatformError } from '../../../src/errors.ts';
import { SOURCE_BYTES_MAX, SOURCE_ENTRIES_MAX } from '../../../src/deploys/builds/source-limits.ts';
import { readTar, type TarEntry } from '../../../src/deploys/builds/read-tar.ts';
import { gunzipped } from '../lib/gunzipped.ts';
import { unpackError } from '../lib/unpack-error.ts';
import { RoomKeeper } from '../../lib/files/keep-room.ts';
import { hasWindowsLines } from './unix-scripts.ts';

export type Noticed = {
  /** Git LFS pointer files. */
  readonly pointers: readonly string[];
  readonly windowsScripts: readonly string[];
};

/**
 * Unpacks a `.tar` or `.tar.gz` into the empty folder `dir`. Paths and link targets must stay inside `dir`, and
 * symlinks are created last, so the archive cannot write outside it.
 * @returns the paths to warn the user about
 * @throws PlatformError `bad_request` for an unsafe or invalid archive, `too_large` above `bytesMax`
 */
export async function unpackSource(
  source: Readable,
  dir: string,
  bytesMax = SOURCE_BYTES_MAX,
): Promise<Noticed> {
  const unpacker = new Unpacker(await realpath(dir), bytesMax);
  try {
    for await (const entry of readTar(await gunzipped(source))) {
      await unpacker.begin(entry);
      for await (const chunk of entry.content) await unpacker.write(chunk);
      await unpacker.end();
    }
    await unpacker.finish();
    return { pointers: unpacker.pointers, windowsScripts: unpacker.windowsScripts };
  } catch (error) {
    throw unpackError(error, dir);
  } finally {
    await unpacker.end();
    source.destroy();
  }
}

/** The first line and size limit of a Git LFS pointer. https://github.com/git-lfs/git-lfs/blob/main/docs/spec.md */
const POINTER = 'version https://git-lfs.github.com/spec/v1\n';
const POINTER_BYTES_MAX = 1_023;
const DISK_BLOCK_BYTES = 4_096;
/** The app's path in dynos. Absolute links into it count as inside the app. */
const APP_HOME = '/app';

class Unpacker {
  readonly pointers: string[] = [];
  readonly windowsScripts: string[] = [];
  readonly #root: string;
  readonly #bytesMax: number;
  readonly #room: RoomKeeper;
  /** Sizes in bytes, by path. */
  readonly #files = new Map<string, number>();
  readonly #links = new Map<string, string>();
  #file: FileHandle | null = null;
  /** The current file, until its first chunk arrives. */
  #fresh: string | null = null;
  /** The current file and its content so far, if it is small enough to be an LFS pointer. */
  #small: { readonly path: string; text: string } | null = null;
  #bytes = 0;
  #entries = 0;

  constructor(root: string, bytesMax: number) {
    this.#root = root;
    this.#bytesMax = bytesMax;
    this.#room = new RoomKeeper(root);
  }

  async begin(entry: TarEntry): Promise<void> {
    await this.end();
    // A hard link becomes a copy.
    const bytes = entry.type === 'hardlink' ? (this.#files.get(relativePath(entry.link)) ?? 0) : entry.bytes;
    this.#bytes += bytes;
    this.#entries += 1;
    if (this.#bytes > this.#bytesMax || this.#entries > SOURCE_ENTRIES_MAX) {
      throw new PlatformError(
        'too_large',
        `Cannot build this source: it unpacks to more than ${Math.floor(this.#bytesMax / 1024 ** 2)} MiB or ${SOURCE_ENTRIES_MAX} files`,
        { hint: 'Leave large files out of the repository' },
      );
    }
    const path = relativePath(entry.path);
    if (path === '.') return;
    await this.#room.take(bytes + DISK_BLOCK_BYTES);
    const target = join(this.#root, path);
    await mkdir(entry.type === 'folder' ? target : dirname(target), { recursive: true });
    if (entry.type === 'file') {
      // A later entry of the same name replaces the earlier one's content, as tar does.
      this.#file = await open(target, 'w', 0o644);
      if ((entry.mode & 0o111) !== 0) await this.#file.chmod(0o755);
      this.#files.set(path, bytes);
      this.#fresh = path;
      this.#small = entry.bytes > POINTER_BYTES_MAX ? null : { path, text: '' };
    } else if (entry.type === 'symlink') this.#links.set(path, linkInside(path, entry.link));
    else if (entry.type === 'hardlink') await this.#copy(entry, path, bytes);
    else if (entry.type === 'other') throw refused(entry.path, 'it is not a file, folder or link');
  }

  async write(chunk: Uint8Array): Promise<void> {
    await this.#file?.writeFile(chunk);
    if (this.#fresh !== null && hasWindowsLines(this.#fresh, chunk)) this.windowsScripts.push(this.#fresh);
    this.#fresh = null;
    if (this.#small !== null) this.#small.text += Buffer.from(chunk).toString('latin1');
  }

  async end(): Promise<void> {
    await this.#file?.close();
    this.#file = null;
    if (this.#small?.text.startsWith(POINTER) === true) this.pointers.push(this.#small.path);
    this.#small = null;
  }

  /** Creates symlinks last, so that no file is written through one. */
  async finish(): Promise<void> {
    for (const [path, link] of this.#links) {
      const end = posix.normalize(posix.join(posix.dirname(path), link));
      if (posix.isAbsolute(link) || end === '..' || end.startsWith('../')) throw linksOut(path, link);
      await mkdir(dirname(join(this.#root, path)), { recursive: true });
      await symlink(link, join(this.#root, path));
    }
    // A chain of links can escape even if each target looks safe, so resolve them on disk.
    for (const [path, link] of this.#links) {
      const end = await realpath(join(this.#root, path)).catch(() => null);
      if (end !== null && end !== this.#root && !end.startsWith(this.#root + sep)) throw linksOut(path, link);
    }
  }

  async #copy(entry: TarEntry, path: string, bytes: number): Promise<void> {
    const from = relativePath(entry.link);
    if (!this.#files.has(from)) throw refused(entry.path, `it links to "${entry.link}"`);
    await copyFile(join(this.#root, from), join(this.#root, path));
    await chmod(join(this.#root, path), (entry.mode & 0o111) !== 0 ? 0o755 : 0o644);
    this.#files.set(path, bytes);
  }
}

function relativePath(path: string): string {
  const parts = path.split('/');
  if (path.startsWith('/') || parts.includes('..') || path.includes('\0') || path === '')
    throw refused(path, 'the path is outside the app');
  return posix.normalize(path).replace(/(?<!\/)\/+$/, '') || '.';
}

/** Makes an absolute link into /app relative, because the app has a different path during the build. */
function linkInside(path: string, link: string): string {
  const end = posix.normalize(link);
  if (end !== APP_HOME && !end.startsWith(`${APP_HOME}/`)) return link;
  return posix.relative(posix.dirname(posix.join(APP_HOME, path)), end) || '.';
}

function linksOut(path: string, link: string): PlatformError {
  return new PlatformError(
    'bad_request',
    `Cannot deploy "${path.slice(0, 200)}": it is a symbolic link to "${link.slice(0, 200)}", outside of the app`,
    { hint: 'Use a relative link to a file in the app, or create the link when the app starts' },
  );
}

function refused(path: string, why: string): PlatformError {
  return new PlatformError(
    'bad_request',
    `Cannot unpack "${path.slice(0, 200)}" from the source archive: ${why}`,
  );
}
