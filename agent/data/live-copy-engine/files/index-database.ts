import { randomBytes } from 'node:crypto';
import { fdatasyncSync, mkdirSync, openSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { SQLInputValue } from 'node:sqlite';
import { Tables } from '../../lib/volume-files/tables.ts';
import { ROOT } from './changes.ts';
import { closing } from './inodes.ts';

const MODES = `
  PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL;
  PRAGMA temp_store = MEMORY; PRAGMA journal_size_limit = 1048576; PRAGMA wal_autocheckpoint = 250;`;
const SCHEMA = `
  BEGIN;
  CREATE TABLE IF NOT EXISTS facts (name TEXT PRIMARY KEY, value TEXT) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS nodes (id INTEGER PRIMARY KEY, kind TEXT, target TEXT DEFAULT '',
    size INTEGER DEFAULT 0, attributes TEXT, inode TEXT UNIQUE, stamp TEXT);
  CREATE INDEX IF NOT EXISTS folders ON nodes (id) WHERE kind = 'folder';
  CREATE TABLE IF NOT EXISTS links (parent INTEGER, name TEXT, id INTEGER, PRIMARY KEY (parent, name)) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS names ON links (id);
  CREATE TABLE IF NOT EXISTS chunks (id INTEGER, chunk INTEGER, sums BLOB, PRIMARY KEY (id, chunk)) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS orphans (id INTEGER PRIMARY KEY);
  CREATE TABLE IF NOT EXISTS damage (id INTEGER, chunk INTEGER, extra TEXT, PRIMARY KEY (id, chunk)) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS backups (id INTEGER PRIMARY KEY, mark INTEGER, at INTEGER);
  INSERT OR IGNORE INTO nodes (id, kind) VALUES (${ROOT}, 'folder');`;
/** SQLITE_CORRUPT and SQLITE_NOTADB. */
const CORRUPT = [11, 26];

/** Always inside a transaction. Closing it discards everything since the last commit. */
export class IndexDatabase implements Disposable {
  readonly #dir: string;
  readonly #tables: Tables;
  readonly #commitsOften: boolean;
  #syncedChanges = 0;

  /**
   * @param commitsOften syncs each commit with `fdatasync`. Node's SQLite uses `fsync`, which also commits the file
   * system's journal just for the log's new time. A commit whose sync fails then stays visible, so this suits only a writer.
   */
  constructor(dir: string, { commitsOften = false }: { readonly commitsOften?: boolean } = {}) {
    mkdirSync(dir, { recursive: true, mode: 0o700 });
    this.#dir = dir;
    this.#commitsOften = commitsOften;
    const schema = `${MODES} PRAGMA synchronous = ${commitsOften ? 'NORMAL' : 'FULL'}; ${SCHEMA}`;
    this.#tables = this.#guard(() => new Tables(join(dir, 'index.db'), schema));
    try {
      this.run(
        "INSERT OR IGNORE INTO facts VALUES ('token', ?), ('key', ?)",
        newToken(),
        randomBytes(32).toString('hex'),
      );
    } catch (error) {
      this.#tables[Symbol.dispose]();
      throw error;
    }
  }

  run(sql: string, ...values: SQLInputValue[]): void {
    this.#guard(() => this.#tables.run(sql, ...values));
  }

  all<Row>(sql: string, ...values: SQLInputValue[]): Row[] {
    return this.#guard(() => this.#tables.all<Row>(sql, ...values));
  }

  /** Nothing may be written until the last row has been read. */
  each<Row>(sql: string): Iterable<Row> {
    return this.#tables.each(sql);
  }

  commit(): void {
    this.#tables.run('COMMIT');
    this.#tables.run('BEGIN');
    if (this.#commitsOften) this.#syncLog();
  }

  [Symbol.dispose](): void {
    this.#tables[Symbol.dispose]();
  }

  /** With NORMAL, SQLite still syncs its checkpoints and the log's name. It holds no lock that closing the log would release. */
  #syncLog(): void {
    const changes = this.#tables.get<{ count: number }>('SELECT total_changes() AS count')?.count ?? 0;
    if (changes === this.#syncedChanges) return;
    const log = openSync(join(this.#dir, 'index.db-wal'), 'r');
    using _ = closing(log);
    fdatasyncSync(log);
    this.#syncedChanges = changes;
  }

  /** A corrupt index is deleted, so that the next attempt builds it again. */
  #guard<T>(work: () => T): T {
    try {
      return work();
    } catch (error) {
      const { errcode = 0 } = error as { errcode?: number };
      if (CORRUPT.includes(errcode & 0xff)) rmSync(this.#dir, { recursive: true, force: true });
      throw error;
    }
  }
}

export function newToken(): string {
  return randomBytes(12).toString('hex');
}
