import { rmSync, type BigIntStats } from 'node:fs';
import { Tables } from '../lib/volume-files/tables.ts';

const SCHEMA = `
CREATE TABLE IF NOT EXISTS tree (at);
CREATE TABLE IF NOT EXISTS files (path, at, seen, ctime, PRIMARY KEY (path, at)) WITHOUT ROWID;
BEGIN
`;
/** Each schedule of a volume compares with its own last tree. */
const TREES_MAX = 4;

/** The ctimes are from before and after the file was in the tree. `firstCtime` is null if it was staged or touched. */
export type TreeFile = {
  readonly path: string;
  readonly seen: string;
  readonly firstCtime: string | null;
  readonly ctime: string;
};

/** What restic compares when it ignores ctime. */
export function seenOf({ ino, size, mtimeNs }: BigIntStats): string {
  return [ino, size, mtimeNs].join();
}

/**
 * Linking changes a file's ctime, so restic must ignore ctime or read everything again. This list has the ctime that each
 * file was left with, and so finds the changes that restic would miss. Losing it only costs one full reading.
 */
export class LastTree implements Disposable {
  readonly #tables: Tables;
  #since: number | null = null;

  constructor(path: string) {
    if (!isSound(path)) rmSync(path, { force: true });
    this.#tables = new Tables(path, SCHEMA);
  }

  /** Chooses the tree to compare with and to replace. Returns whether it is known. */
  choose(at: number | null): boolean {
    this.#since = at;
    return this.#tables.get('SELECT 1 FROM tree WHERE at = ?', at) !== undefined;
  }

  /** Whether the file looks as it did, but may have changed. */
  deceives(path: string, stats: BigIntStats, firstCtime: string | null): boolean {
    const last = this.#tables.get<{ ctime: string | null }>(
      'SELECT ctime FROM files WHERE at = ? AND path = ? AND seen = ?',
      this.#since,
      path,
      seenOf(stats),
    );
    return last !== undefined && (firstCtime === null || last.ctime !== firstCtime);
  }

  /** @param at null for a tree that led to no backup. Its links changed the ctimes all the same */
  record(at: number | null, files: Iterable<TreeFile>): void {
    const tables = this.#tables;
    if (at !== null) {
      tables.run('DELETE FROM tree WHERE at IN (?, ?)', this.#since, at);
      tables.run(
        'DELETE FROM tree WHERE rowid NOT IN (SELECT rowid FROM tree ORDER BY rowid DESC LIMIT ?)',
        TREES_MAX - 1,
      );
      tables.run('DELETE FROM files WHERE at NOT IN (SELECT at FROM tree)');
      tables.run('INSERT INTO tree VALUES (?)', at);
    }
    const renew = 'UPDATE files SET ctime = ? WHERE path = ? AND seen = ? AND ctime = ?';
    for (const { path, seen, firstCtime, ctime } of files) {
      tables.run(renew, ctime, path, seen, firstCtime);
      if (at === null) continue;
      tables.run('INSERT INTO files VALUES (?, ?, ?, ?)', path, at, seen, firstCtime === null ? null : ctime);
    }
    tables.run('COMMIT');
  }

  [Symbol.dispose](): void {
    this.#tables[Symbol.dispose]();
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
