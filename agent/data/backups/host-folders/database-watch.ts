/*
 * restic reads a SQLite database first and its journal later. The two fit together unless the database file was written
 * in between, as by a checkpoint. So each is looked at once restic has read it, and compared with the snapshot.
 */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { rawOf, shownOf } from '../../../../src/api/files/raw-path.ts';
import { databaseOf } from '../../../../src/lib/restores/files-together.ts';
import { helperCalls } from '../folder-helper/helper-calls.ts';
import type { Restic } from '../restic/restic.ts';

/** The folder's helper checks names much faster than restic reads files, unless it hangs. */
const WAITING_MAX = 100_000;
const PATHS_MAX = 400;
/** Each takes three descriptors. */
const HELD_MAX = 100;

/** Keeps these databases from changing, as far as their locks allow. The next reading shows whether that has worked. */
export function holdStill(root: string, paths: readonly string[]): Disposable {
  const [calls, key] = [helperCalls(root), randomUUID()];
  calls.holdDatabases(key, root, paths.slice(0, HELD_MAX).map(rawOf)).catch(() => undefined);
  return { [Symbol.dispose]: () => void calls.releaseDatabases(key).catch(() => undefined) };
}

/** Watches one reading of a host folder. */
export class DatabaseWatch {
  readonly #root: string;
  readonly #waiting: string[] = [];
  /** The modification time of each database, in ms, from after restic had read it and its journals. */
  readonly #times = new Map<string, number | undefined>();
  #looking: Promise<void> | null = null;

  constructor(root: string) {
    this.#root = root;
  }

  /** @param path relative to the folder */
  onRead(path: string): void {
    if (this.#waiting.length < WAITING_MAX) this.#waiting.push(rawOf(databaseOf(path) ?? path));
    this.#looking ??= this.#look();
  }

  /** The databases that changed while restic read them. */
  async torn(restic: Restic, snapshot: string, top: string): Promise<readonly string[]> {
    await this.#looking;
    const [torn, paths] = [[] as string[], [...this.#times.keys()].map((path) => join('/', top, path))];
    while (paths.length > 0)
      await restic.list(['--no-lock', snapshot, ...paths.splice(0, PATHS_MAX)], (node) => {
        const path = node.path.slice(top.length + 2);
        if (this.#times.has(path) && this.#times.get(path) !== Date.parse(node.mtime)) torn.push(path);
      });
    return torn;
  }

  async #look(): Promise<void> {
    do {
      // A folder that does not answer fails the backup by itself.
      const found = await helperCalls(this.#root)
        .databasesAmong(this.#root, this.#waiting.splice(0, PATHS_MAX))
        .catch(() => []);
      for (const { name, modifiedAt } of found) this.#times.set(shownOf(name), modifiedAt);
    } while (this.#waiting.length > 0);
    this.#looking = null;
  }
}
