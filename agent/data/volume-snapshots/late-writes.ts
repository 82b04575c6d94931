import { IN, type InotifyEvent } from '../lib/volume-files/inotify.ts';
import type { Tables } from '../lib/volume-files/tables.ts';

/** In place of a folder, this holds a file between the two events of its rename, under their cookie. */
const MOVING = '';

/**
 * Finds the files that were written, and the folders that were renamed, since the last pass. An event has only a name, and `entries` must keep the names of
 * the instant, so this follows later renames. It misses writes through a new hard link, and in a new folder.
 */
export class LateWrites {
  readonly #tables: Tables;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  note(folder: string, { mask, name, cookie }: InotifyEvent): void {
    const isMovedFolder = (mask & IN.MOVED_FROM) !== 0 && (mask & IN.IS_FOLDER) !== 0;
    const changed = isMovedFolder || mask & IN.MODIFY ? this.#idAt(folder, name) : null;
    if (changed !== null) this.#tables.run('INSERT OR IGNORE INTO late_writes VALUES (?)', changed);
    if (mask & IN.MOVED_FROM) this.#name(MOVING, `${cookie}`, this.#idAt(folder, name));
    if (mask & IN.MOVED_TO) {
      // When two names are exchanged, this comes before the event that the second has left.
      this.#tables.run(
        "INSERT OR IGNORE INTO late_writes SELECT id FROM entries WHERE id = ? AND kind IN ('folder', 'resting')",
        this.#idAt(folder, name),
      );
      this.#name(folder, name, this.#idAt(MOVING, `${cookie}`));
      this.#name(MOVING, `${cookie}`, null);
    }
    // A deleted file keeps its name until another takes it, because a program may still have it open.
    if (mask & IN.CREATE) this.#name(folder, name, null);
  }

  has(id: string): boolean {
    return this.#tables.get('SELECT 1 FROM late_writes WHERE id = ?', id) !== undefined;
  }

  clear(): void {
    this.#tables.run('DELETE FROM late_names');
    this.#tables.run('DELETE FROM late_writes');
  }

  /** Stores only what differs from the instant, so that an app's temporary files take no room. */
  #name(folder: string, name: string, id: string | null): void {
    this.#tables.run('DELETE FROM late_names WHERE folder = ? AND name = ?', folder, name);
    if (this.#idAt(folder, name) !== id)
      this.#tables.run('INSERT INTO late_names VALUES (?, ?, ?)', folder, name, id);
  }

  /** Null for a file that is not part of the instant. */
  #idAt(folder: string, name: string): string | null {
    const rowIn = (table: string): { readonly id: string | null } | undefined =>
      this.#tables.get(`SELECT id FROM ${table} WHERE folder = ? AND name = ?`, folder, name);
    return (rowIn('late_names') ?? rowIn('entries'))?.id ?? null;
  }
}
