import { rmSync, type BigIntStats } from 'node:fs';
import { Tables } from '../lib/volume-files/tables.ts';
import { TREE } from './protocol.ts';

/**
 * A row holds from its `at` until the path's next row. So a night without changes writes nothing.
 * Before format 23, an agent takes a missing row for a new file, so it must not find these trees in its table `tree`.
 */
const SCHEMA = `
CREATE TABLE IF NOT EXISTS tree (at);
CREATE TABLE IF NOT EXISTS trees (at);
CREATE TABLE IF NOT EXISTS files (path, at, seen, ctime, PRIMARY KEY (path, at)) WITHOUT ROWID;
BEGIN
`;
/** In place of a ctime: the file changed while it was read, so the backup may have any of its states. */
export const UNKNOWN = '?';
/** Past this, the list forgets earlier trees and deleted files. */
const ROWS_MAX = { perName: 3, spare: 20_000 } as const;

/** `ctime` is null for a staged copy. */
export type FileState = { readonly seen: string; readonly ctime: string | null };
type Row = FileState & { readonly at: number };

/** What restic compares when it ignores ctime. */
export function seenOf({ ino, size, mtimeNs }: BigIntStats): string {
  return `${ino},${size},${mtimeNs}`;
}

/**
 * The state of each name in this tree and in earlier ones. Linking changes a file's ctime, so restic must ignore ctime or
 * read that file again. This list finds the changes that restic would then miss. Losing it only costs that reading.
 */
export class LastTree implements Disposable {
  /** Once saved, this also names a tree. */
  readonly began = Date.now();
  readonly #tables: Tables;
  readonly #isRenewed: boolean;
  #since: number | null = null;

  constructor(path: string) {
    if (!isSound(path)) rmSync(path, { force: true });
    const tables = (this.#tables = new Tables(path, SCHEMA));
    const count = (sql: string): number => tables.get<{ n: number | null }>(sql)?.n ?? 0;
    // An older agent has deleted the rows of all trees but its own.
    if (count('SELECT count(*) AS n FROM tree') > 0)
      for (const sql of ['DELETE FROM trees', 'INSERT INTO trees SELECT at FROM tree', 'DELETE FROM tree'])
        tables.run(sql);
    // The clock was set back.
    if (count('SELECT max(at) AS n FROM trees') >= this.began)
      for (const table of ['trees', 'files']) tables.run(`DELETE FROM ${table} WHERE at >= ?`, this.began);
    const names = count('SELECT user_version AS n FROM pragma_user_version');
    this.#isRenewed =
      names > 0 && count('SELECT count(*) AS n FROM files') > names * ROWS_MAX.perName + ROWS_MAX.spare;
    tables.run('INSERT INTO trees VALUES (?)', this.began);
  }

  /** Chooses the tree to compare with. Returns whether it is known. */
  choose(at: number | null): boolean {
    const isKnown = this.#tables.get('SELECT 1 FROM trees WHERE at = ? AND at < ?', at, this.began);
    this.#since = isKnown === undefined ? null : at;
    return this.#since !== null;
  }

  latest(path: string): Row | undefined {
    return this.#rowAt(path, this.began);
  }

  note(path: string, { seen, ctime }: FileState, latest: Row | undefined = this.latest(path)): void {
    if (!this.#isRenewed && latest?.seen === seen && latest.ctime === ctime) return;
    this.#tables.run('REPLACE INTO files VALUES (?, ?, ?, ?)', TREE + path, this.began, seen, ctime);
  }

  /** Only a link has changed the file's ctime. */
  relink(path: string, { seen, ctime }: FileState, firstCtime: string): void {
    const sql = 'UPDATE files SET ctime = ? WHERE path = ? AND seen = ? AND ctime = ?';
    this.#tables.run(sql, ctime, TREE + path, seen, firstCtime);
  }

  /**
   * Whether the file may look as it did in the chosen tree, although it has changed.
   * @param ctime from before it was linked. Null for a staged copy
   */
  deceives(path: string, stats: BigIntStats, ctime: string | null, latest?: Row): boolean {
    if (this.#since === null) return false;
    const last = latest !== undefined && latest.at <= this.#since ? latest : this.#rowAt(path, this.#since);
    // A plain write sets both times alike, and so shows itself.
    if (last?.ctime === UNKNOWN && ctime !== null) return ctime !== String(stats.mtimeNs);
    return last?.seen === seenOf(stats) && (ctime === null || last.ctime !== ctime);
  }

  /** Links change the ctimes even if no backup follows. */
  save(): void {
    this.#tables.run('COMMIT');
    this.#tables.run('BEGIN');
  }

  /** Lets later trees compare with this one. */
  record(at: number, names: number): void {
    const tables = this.#tables;
    if (this.#isRenewed)
      for (const table of ['trees', 'files']) tables.run(`DELETE FROM ${table} WHERE at < ?`, this.began);
    if (at >= this.began) tables.run('INSERT INTO trees VALUES (?)', at);
    tables.run(`PRAGMA user_version = ${names}`);
    this.save();
  }

  [Symbol.dispose](): void {
    this.#tables[Symbol.dispose]();
  }

  #rowAt(path: string, at: number): Row | undefined {
    const sql = 'SELECT at, seen, ctime FROM files WHERE path = ? AND at <= ? ORDER BY at DESC LIMIT 1';
    return this.#tables.get(sql, TREE + path, at);
  }
}

function isSound(path: string): boolean {
  try {
    using tables = new Tables(path, SCHEMA);
    return tables.get<{ quick_check: string }>('PRAGMA quick_check')?.quick_check === 'ok';
  } catch {
    return false;
  }
}
