import { mkdir, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { freeBytesOf } from '../../lib/files/keep-room.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';

const CACHE_BYTES_MAX = 1024 ** 3;
/** Of the free space. */
const CACHE_SHARE_MAX = 0.1;

/**
 * restic's files on this host: its cache, temporary files, and a note for each lock and snapshot that it writes.
 * After a crash, the notes tell this host's leftovers from the work of other hosts and of the user.
 */
export class ResticWorkspace {
  readonly cache: string;
  readonly temporary: string;
  /** The locks of running commands. */
  readonly heldLocks = new Set<string>();
  readonly #notes: string;
  readonly #turns = new Semaphore(1);
  #users = 0;

  constructor(dataDir: string) {
    this.cache = join(dataDir, 'restic', 'cache');
    this.temporary = join(dataDir, 'restic', 'tmp');
    this.#notes = join(dataDir, 'restic', 'notes');
  }

  /** The last user to leave cleans up. */
  async use<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    this.#users += 1;
    try {
      await this.#turns.run(signal, () => mkdir(this.temporary, { recursive: true, mode: 0o700 }));
      return await work();
    } finally {
      this.#users -= 1;
      if (this.#users === 0) await this.#turns.run(signal, () => this.#trim()).catch(() => undefined);
    }
  }

  async note(repository: string, file: string): Promise<void> {
    const path = join(this.#notes, repository, file);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, '', { flush: true });
  }

  async noted(repository: string, folder: 'locks' | 'snapshots'): Promise<readonly string[]> {
    const ids = await readdir(join(this.#notes, repository, folder)).catch(() => []);
    return ids.map((id) => `${folder}/${id}`);
  }

  dropNote(repository: string, file: string): Promise<void> {
    return rm(join(this.#notes, repository, file), { force: true });
  }

  async #trim(): Promise<void> {
    await rm(this.temporary, { recursive: true, force: true });
    let bytes = 0;
    for (const name of await readdir(this.cache, { recursive: true }))
      bytes += (await stat(join(this.cache, name))).size;
    if (bytes > Math.min(CACHE_BYTES_MAX, (await freeBytesOf(this.cache)) * CACHE_SHARE_MAX))
      await rm(this.cache, { recursive: true, force: true });
  }
}
