import { randomUUID } from 'node:crypto';
import { type FileHandle, open, readdir, rm, stat, unlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { makeFolderDurably, replaceFile } from '../../../outside/replace.ts';
import { explain, PlatformError } from '../../../src/errors.ts';
import { isNoSpace } from '../../lib/files/no-space.ts';
import { inParts } from '../in-parts.ts';
import { type FileContent, sizedContent } from './file-content.ts';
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
/** Each read or write costs a trip to the thread pool. */
const STEP_BYTES = 512 * 1024;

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

  read(file: string, range: ByteRange | null): Promise<FileContent> {
    return this.#mounted(async () => {
      const path = this.#pathOf(file);
      const found = await stat(path).catch(nullIfAbsent);
      if (found === null) throw new PlatformError('not_found', `The repository lacks "${file}"`);
      const { start, end } = range ?? { start: 0, end: Infinity };
      const bytes = Math.max(0, Math.min(end + 1, found.size) - start);
      // Once bytes are on their way, a failure can only cut the transfer. So an unreadable file must fail here.
      await using handle = await open(path);
      const first = await readStep(handle, start, start + bytes);
      return sizedContent(bytes, this.#steps(path, first, start, start + bytes));
    });
  }

  async *#steps(path: string, first: Buffer, start: number, end: number): AsyncGenerator<Buffer> {
    yield first;
    let at = start + first.length;
    if (at === end) return;
    const handle = await this.#guarded(() => open(path));
    try {
      while (at < end) {
        const step = await this.#guarded(() => readStep(handle, at, end));
        at += step.length;
        yield step;
      }
    } finally {
      // Closing waits for a read that is blocked.
      handle.close().catch(() => undefined);
    }
  }

  write(file: string, { bytes, chunks }: FileContent): Promise<void> {
    return this.#mounted(async (_roomBytes, onProgress) => {
      async function* steps(): AsyncGenerator<Buffer> {
        for await (const { part } of inParts(chunks, Math.min(STEP_BYTES, bytes + 1))) {
          onProgress();
          yield part;
        }
      }
      const [path, draft] = [this.#pathOf(file), join(this.#path, UNFINISHED, randomUUID())];
      for (const folder of [UNFINISHED, ...(file === 'config' ? FOLDERS : [dirname(storedPath(file))])]) {
        await makeFolderDurably(join(this.#path, folder));
      }
      await replaceFile(path, steps(), { draft });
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
  #mounted<T>(work: (roomBytes: number | null, onProgress: () => void) => Promise<T>): Promise<T> {
    return this.#guarded(async (onProgress) => work(await this.#room(), onProgress));
  }

  /** Names the directory in errors, and gives up on work that makes no progress. */
  async #guarded<T>(work: (onProgress: () => void) => Promise<T>): Promise<T> {
    const blocked = Promise.withResolvers<never>();
    using timer = setTimeout(() => blocked.reject(new Error('it is not responding')), BLOCKED_MS);
    try {
      return await Promise.race([work(() => void timer.refresh()), blocked.promise]);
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

async function readStep(handle: FileHandle, at: number, end: number): Promise<Buffer> {
  const step = Buffer.allocUnsafe(Math.min(STEP_BYTES, end - at));
  const { bytesRead } = await handle.read(step, 0, step.length, at);
  if (bytesRead === 0 && at < end) throw new Error('a file shrank while it was read');
  return step.subarray(0, bytesRead);
}

export function nullIfAbsent(error: unknown): null {
  if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
  throw error;
}
