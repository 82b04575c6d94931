import { randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { mkdir, readdir, rm, stat, unlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { replaceFile, syncFolder } from '../../../outside/replace.ts';
import { explain, PlatformError } from '../../../src/errors.ts';
import { isNoSpace } from '../../lib/files/no-space.ts';
import { within } from '../../lib/waiting/within.ts';
import {
  type ByteRange,
  type Folder,
  type ListedFile,
  type RepositoryFiles,
  FILE_ID,
  FOLDERS,
  storedPath,
} from './repository-files.ts';

const UNFINISHED = 'tmp';
const ABANDONED_MS = 3_600_000;
/** An unreachable NFS server blocks file operations instead of failing them. */
const BLOCKED_MS = 10 * 60_000;

/** A repository on this host. */
export class DirectoryFiles implements RepositoryFiles {
  readonly #path: string;
  readonly #room: () => Promise<number | null>;

  /** @param room the free bytes; rejects if the disk is not mounted */
  constructor(path: string, room: () => Promise<number | null>) {
    this.#path = path;
    this.#room = room;
  }

  probe(): ReturnType<RepositoryFiles['probe']> {
    return this.#mounted(async (roomBytes) => {
      for (const path of await this.#pathsIn(UNFINISHED)) {
        const found = await stat(path).catch(nullIfAbsent);
        if (found !== null && found.mtimeMs < Date.now() - ABANDONED_MS) await rm(path, { force: true });
      }
      return { roomBytes, isVersioned: false };
    });
  }

  list(folder: Folder): Promise<readonly ListedFile[]> {
    return this.#mounted(async () => {
      const files: ListedFile[] = [];
      for (const path of await this.#pathsIn(folder)) {
        const name = basename(path);
        const found = FILE_ID.test(name) ? await stat(path).catch(nullIfAbsent) : null;
        if (found?.isFile() === true) files.push({ name, size: found.size });
      }
      return files;
    });
  }

  size(file: string): Promise<number | null> {
    return this.#mounted(async () => (await stat(this.#pathOf(file)).catch(nullIfAbsent))?.size ?? null);
  }

  read(file: string, range: ByteRange | null): Promise<Buffer> {
    return this.#mounted(async () => {
      const chunks = await createReadStream(this.#pathOf(file), { ...range })
        .toArray()
        .catch(nullIfAbsent);
      if (chunks === null) throw new PlatformError('not_found', `The repository lacks "${file}"`);
      return Buffer.concat(chunks);
    });
  }

  write(file: string, bytes: Buffer): Promise<void> {
    return this.#mounted(async () => {
      const [path, draft] = [this.#pathOf(file), join(this.#path, UNFINISHED, randomUUID())];
      for (const folder of [UNFINISHED, ...(file === 'config' ? FOLDERS : [dirname(storedPath(file))])]) {
        const made = await mkdir(join(this.#path, folder), { recursive: true, mode: 0o700 });
        if (made !== undefined) await syncFolder(dirname(made));
      }
      await replaceFile(path, bytes, { draft });
    });
  }

  async remove(file: string): Promise<void> {
    // `rm` reports a protected file as "not a directory".
    await this.#mounted(() => unlink(this.#pathOf(file)).catch(nullIfAbsent));
  }

  destroy(): Promise<void> {
    return this.#mounted(() => rm(this.#path, { recursive: true, force: true }));
  }

  #pathOf(file: string): string {
    return join(this.#path, storedPath(file));
  }

  async #pathsIn(folder: string): Promise<readonly string[]> {
    const names = await readdir(join(this.#path, folder), { recursive: true }).catch(nullIfAbsent);
    return (names ?? []).map((name) => join(this.#path, folder, name));
  }

  /** An empty mount point must never look like an empty repository. */
  async #mounted<T>(work: (roomBytes: number | null) => Promise<T>): Promise<T> {
    try {
      return await within(this.#room().then(work), BLOCKED_MS, () => new Error('it is not responding'));
    } catch (cause) {
      if (cause instanceof PlatformError) throw cause;
      throw new PlatformError(
        isNoSpace(cause) ? 'disk_full' : 'unavailable',
        `Cannot use "${this.#path}": ${explain(cause)}`,
        { cause },
      );
    }
  }
}

export function nullIfAbsent(error: unknown): null {
  if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
  throw error;
}
