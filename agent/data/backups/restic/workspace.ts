import { mkdir, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { makeFolderDurably, syncFolder } from '../../../../outside/replace.ts';
import { freeBytesOf } from '../../../lib/files/keep-room.ts';
import { Semaphore } from '../../../lib/waiting/semaphore.ts';
import { FILE_ID } from '../storage.ts';
import { unlessFull } from '../../../lib/files/no-space.ts';
import { DIRECT_CALLS } from '../folder-helper/file-calls.ts';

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
  /** The change times of cached files that were found intact. */
  #intact = new Map<string, number>();
  #users = 0;
  readonly #claims = new Set<{ readonly repository: string | undefined }>();

  constructor(dataDir: string) {
    this.cache = join(dataDir, 'restic', 'cache');
    this.temporary = join(dataDir, 'restic', 'tmp');
    this.#notes = join(dataDir, 'restic', 'notes');
  }

  /** The last user to leave cleans up. */
  async use<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    this.#users += 1;
    try {
      // A prune on a full disk makes no temporary files.
      await this.#turns.run(signal, () =>
        unlessFull(mkdir(this.temporary, { recursive: true, mode: 0o700 })),
      );
      return await work();
    } finally {
      this.#users -= 1;
      if (this.#users === 0) await this.#turns.run(signal, () => this.#trim()).catch(() => undefined);
    }
  }

  /** A new temporary folder. Call it within `use`. */
  async scratch(): Promise<AsyncDisposable & { readonly path: string }> {
    const path = await mkdtemp(join(this.temporary, 'scratch-'));
    return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true, force: true }) };
  }

  /** Hold this from before a backup until its snapshots are recorded. Restore points share the cluster's repository. */
  claim(repository: string | undefined): Disposable {
    const claim = { repository };
    this.#claims.add(claim);
    return { [Symbol.dispose]: () => void this.#claims.delete(claim) };
  }

  /** Whether a noted snapshot may belong to another backup that is still running on this host. */
  isShared(repository: string): boolean {
    return [...this.#claims].filter((each) => each.repository === repository).length > 1;
  }

  /** Removes cached files that a kill or a power cut has damaged. Each is named by the SHA-256 of its content. */
  async repairCache(): Promise<void> {
    const intact = new Map<string, number>();
    for (const name of await readdir(this.cache, { recursive: true }).catch(() => [])) {
      const [path, id] = [join(this.cache, name), basename(name)];
      const found = FILE_ID.test(id) ? await stat(path).catch(() => null) : null;
      if (found?.isFile() !== true) continue;
      if (
        this.#intact.get(name) === found.ctimeMs ||
        (await DIRECT_CALLS.sha256(path).catch(() => null)) === id
      )
        intact.set(name, found.ctimeMs);
      else await rm(path, { force: true });
    }
    this.#intact = intact;
  }

  async note(repository: string, file: string): Promise<void> {
    const path = join(this.#notes, repository, file);
    await makeFolderDurably(dirname(path));
    await writeFile(path, '', { flush: true });
    await syncFolder(dirname(path));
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
