import { DatabaseSync, type SQLInputValue, type StatementSync } from 'node:sqlite';

/** Files and folders are identified by `idOf`. */
const SCHEMA = `
PRAGMA journal_mode = OFF;
PRAGMA synchronous = OFF;
PRAGMA locking_mode = EXCLUSIVE;
PRAGMA cache_size = -16000;
CREATE TABLE folders (id PRIMARY KEY, watch, parent, name, meta) WITHOUT ROWID;
CREATE INDEX folders_by_watch ON folders (watch);
CREATE TABLE entries (folder, name, kind, id, meta, PRIMARY KEY (folder, name)) WITHOUT ROWID;
CREATE INDEX entries_by_id ON entries (id);
CREATE TABLE files (id PRIMARY KEY, stamp, ctime, firstCtime, meta, isWritten, path, seen) WITHOUT ROWID;
CREATE INDEX staged_files ON files (id) WHERE meta IS NOT NULL;
CREATE TABLE dirty (folder, name, PRIMARY KEY (folder, name)) WITHOUT ROWID;
CREATE TABLE placed (path, kind, id, folder, name);
`;

/** The lists of a still tree, on disk so that memory does not grow with the volume. */
export class Tables implements Disposable {
  readonly #database: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();

  constructor(path: string, schema: string = `${SCHEMA} BEGIN`) {
    this.#database = new DatabaseSync(path);
    try {
      this.#database.exec(schema);
    } catch (error) {
      this.#database.close();
      throw error;
    }
  }

  run(sql: string, ...values: SQLInputValue[]): void {
    this.#prepare(sql).run(...values);
  }

  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the query decides the type
  get<Row>(sql: string, ...values: SQLInputValue[]): Row | undefined {
    return this.#prepare(sql).get(...values) as Row | undefined;
  }

  /** The loop must not change the tables that it reads. */
  each<Row>(sql: string, ...values: SQLInputValue[]): Iterable<Row> {
    return this.#prepare(sql).iterate(...values) as Iterable<Row>;
  }

  [Symbol.dispose](): void {
    this.#database.close();
  }

  #prepare(sql: string): StatementSync {
    const statement = this.#statements.get(sql) ?? this.#database.prepare(sql);
    this.#statements.set(sql, statement);
    return statement;
  }
}
