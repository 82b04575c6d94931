import { randomBytes } from 'node:crypto';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync, type SQLInputValue, type StatementSync } from 'node:sqlite';
import { ROOT } from './changes.ts';

const SCHEMA = `
  PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;
  PRAGMA temp_store = MEMORY; PRAGMA journal_size_limit = 1048576; PRAGMA wal_autocheckpoint = 250;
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
  readonly #database: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();

  constructor(dir: string) {
    mkdirSync(dir, { recursive: true, mode: 0o700 });
    this.#dir = dir;
    this.#database = new DatabaseSync(join(dir, 'index.db'));
    try {
      this.#guard(() => this.#database.exec(SCHEMA));
      this.run(
        "INSERT OR IGNORE INTO facts VALUES ('token', ?), ('key', ?)",
        newToken(),
        randomBytes(32).toString('hex'),
      );
    } catch (error) {
      this.#database.close();
      throw error;
    }
  }

  run(sql: string, ...values: SQLInputValue[]): void {
    this.#guard(() => this.#prepare(sql).run(...values));
  }

  all<Row>(sql: string, ...values: SQLInputValue[]): Row[] {
    return this.#guard(() => this.#prepare(sql).all(...values)) as Row[];
  }

  /** Nothing may be written until the last row has been read. */
  each<Row>(sql: string): Iterable<Row> {
    return this.#prepare(sql).iterate() as Iterable<Row>;
  }

  commit(): void {
    this.#database.exec('COMMIT; BEGIN');
  }

  [Symbol.dispose](): void {
    if (this.#database.isOpen) this.#database.close();
  }

  #prepare(sql: string): StatementSync {
    let statement = this.#statements.get(sql);
    if (statement === undefined) this.#statements.set(sql, (statement = this.#database.prepare(sql)));
    return statement;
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
