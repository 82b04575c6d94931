import { rmSync, type BigIntStats } from 'node:fs';
import { Tables } from './tables.ts';

const SCHEMA = `
CREATE TABLE IF NOT EXISTS tree (at);
CREATE TABLE IF NOT EXISTS files (path PRIMARY KEY, seen, ctime) WITHOUT ROWID;
BEGIN
`;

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

  constructor(path: string) {
    if (!isSound(path)) rmSync(path, { force: true });
    this.#tables = new Tables(path, SCHEMA);
  }

  isFrom(at: number | null): boolean {
    return this.#tables.get('SELECT 1 FROM tree WHERE at = ?', at) !== undefined;
  }

  /** Whether the file looks as it did, but may have changed. */
  deceives(path: string, stats: BigIntStats, firstCtime: string | null): boolean {
    const last = this.#tables.get<{ ctime: string | null }>(
      'SELECT ctime FROM files WHERE path = ? AND seen = ?',
      path,
      seenOf(stats),
    );
    return last !== undefined && (firstCtime === null || last.ctime !== firstCtime);
  }

  replace(at: number, files: Iterable<TreeFile>): void {
    this.#tables.run('DELETE FROM tree');
    this.#tables.run('DELETE FROM files');
    this.#tables.run('INSERT INTO tree VALUES (?)', at);
    for (const { path, seen, firstCtime, ctime } of files) {
      this.#tables.run('INSERT INTO files VALUES (?, ?, ?)', path, seen, firstCtime === null ? null : ctime);
    }
    this.#tables.run('COMMIT');
  }

  /** Keeps the list useful after a tree that led to no backup. */
  renew(files: Iterable<TreeFile>): void {
    for (const { path, seen, firstCtime, ctime } of files) {
      this.#tables.run(
        'UPDATE files SET ctime = ? WHERE path = ? AND seen = ? AND ctime = ?',
        ctime,
        path,
        seen,
        firstCtime,
      );
    }
    this.#tables.run('COMMIT');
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
