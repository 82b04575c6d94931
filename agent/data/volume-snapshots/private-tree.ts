import {
  chmodSync,
  linkSync,
  mkdirSync,
  renameSync,
  symlinkSync,
  unlinkSync,
  type BigIntStats,
} from 'node:fs';
import { pathIn, setMtime } from '../lib/volume-files/handles.ts';
import { systemCall } from '../../lib/files/system-calls.ts';
import { statOf, type Kind } from '../lib/volume-files/inodes.ts';
import type { Tables } from '../lib/volume-files/tables.ts';
import type { FilePool, FileRow } from './file-pool.ts';
import { mustOpenInode, openInode, stampOf, writeMeta, type Inode, type Meta } from './inodes.ts';
import { seenOf, type LastTree, type TreeFile } from './last-tree.ts';
import { POOL, TREE } from './protocol.ts';
import type { VolumeFollower } from './volume-follower.ts';

/** Beyond this, reading every file again is better than copying those that would deceive restic. */
const DECEIVING_BYTES_MAX = 2 ** 30;
/** Bounds memory. Later attempts stage more files anyway. */
const RESTLESS_MAX = 100_000;

type Entry = {
  readonly folder: string;
  readonly name: string;
  readonly kind: Kind;
  readonly id: string;
};
type Placed = Entry & { readonly path: string };
type Parts = {
  /** The folder of pool and tree. Paths below it pass only through folders that this class made. */
  readonly home: number;
  readonly tables: Tables;
  readonly pool: FilePool;
  readonly follower: VolumeFollower;
  readonly last: LastTree;
  readonly mustGoOn: () => void;
};

/** Gives the pool's files their names, and later takes them away. Each time, it checks that linked files are unchanged. */
export class PrivateTree {
  readonly restless = new Set<string>();
  readonly #parts: Parts;
  #ignoresCtime = false;
  #deceivingBytes = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Returns `StillTree.ignoresCtime`. */
  build(since: number | null): boolean {
    const { tables, follower, last, home } = this.#parts;
    this.#ignoresCtime = last.choose(since);
    this.#place({ path: TREE, kind: 'folder', id: follower.rootId, folder: '', name: '' }, '');
    const after = (row: number): (Placed & { row: number }) | undefined =>
      tables.get(
        "SELECT rowid AS row, * FROM placed WHERE rowid > ? AND kind = 'folder' ORDER BY rowid LIMIT 1",
        row,
      );
    for (let folder = after(0); folder !== undefined; folder = after(folder.row)) {
      for (const entry of tables.each<Entry & { meta: string }>(
        'SELECT * FROM entries WHERE folder = ?',
        folder.id,
      )) {
        this.#place({ ...entry, path: `${folder.path}/${entry.name}` }, entry.meta);
      }
    }
    const folders = "SELECT path, meta FROM placed CROSS JOIN folders USING (id) WHERE kind = 'folder'";
    for (const { path, meta } of tables.each<{ path: string; meta: string }>(folders))
      writeMeta(home, path, 'folder', meta);
    return this.#ignoresCtime;
  }

  /** @param at the tree's time, if it was backed up */
  dismantle(at: number | null): void {
    const { tables, home, last } = this.#parts;
    for (const placed of tables.each<Placed>('SELECT * FROM placed ORDER BY rowid')) {
      const path = pathIn(home, placed.path);
      if (placed.kind === 'folder') chmodSync(path, 0o700);
      if (placed.kind !== 'file') continue;
      using file = mustOpenInode(home, placed.path);
      this.#check(placed, file);
      unlinkSync(path);
      this.#note(placed, file, file.stats);
    }
    const files = tables.each<TreeFile>(
      "SELECT placed.path, seen, firstCtime, ctime FROM placed CROSS JOIN files USING (id) WHERE kind = 'file'",
    );
    last.record(this.restless.size === 0 ? at : null, files);
  }

  #place(placed: Placed, meta: string): void {
    const { tables, home, mustGoOn } = this.#parts;
    const { path, kind, id, folder, name } = placed;
    mustGoOn();
    if (kind === 'folder') mkdirSync(pathIn(home, path), 0o700);
    else if (kind === 'file') this.#placeFile(placed);
    else {
      const { target } = JSON.parse(meta) as Meta;
      if (target === null) systemCall('mkfifo', pathIn(home, `${path}\0`), 0o600);
      else symlinkSync(Buffer.from(target, 'latin1'), pathIn(home, path));
      writeMeta(home, path, kind, meta);
    }
    tables.run('INSERT INTO placed VALUES (?, ?, ?, ?, ?)', path, kind, id, folder, name);
  }

  #placeFile(placed: Placed): void {
    const { home, last } = this.#parts;
    const row = this.#row(placed);
    const from = row.path ?? `${POOL}/${row.id}`;
    if (row.path === null && row.meta !== null) writeMeta(home, from, 'file', row.meta);
    using file = mustOpenInode(home, from);
    const firstCtime = this.#check(placed, file, row) ? row.firstCtime : null;
    if (this.#ignoresCtime && last.deceives(placed.path, file.stats, firstCtime)) {
      // A new copy often gets the inode number of the last one.
      if (row.meta !== null) setMtime(file.handle, file.stats.mtimeNs ^ 1n);
      else if (row.path === null && this.#stageLate(file, row)) return this.#placeFile(placed);
      if (last.deceives(placed.path, statOf(file.handle), firstCtime)) this.#ignoresCtime = false;
    }
    (row.path === null ? renameSync : linkSync)(pathIn(home, from), pathIn(home, placed.path));
    this.#note(placed, file, statOf(file.handle));
  }

  #stageLate(file: Inode, row: FileRow): boolean {
    const { pool } = this.#parts;
    this.#deceivingBytes += Number(file.stats.size);
    if (this.#deceivingBytes > DECEIVING_BYTES_MAX || !pool.takeSpare(file.stats)) return false;
    const ctime = pool.replaceLink(file);
    const stats = statOf(file.handle);
    if (stampOf(stats) !== row.stamp || stats.ctimeNs !== ctime) this.restless.add(row.id);
    return true;
  }

  /** Notes a linked file that has changed. Returns whether nothing at all has touched it. */
  #check(placed: Placed, { stats }: Inode, row: FileRow = this.#row(placed)): boolean {
    const isSame = stampOf(stats) === row.stamp;
    if (row.meta !== null || (isSame && String(stats.ctimeNs) === row.ctime)) return true;
    this.#parts.tables.run('UPDATE files SET firstCtime = NULL WHERE id = ?', row.id);
    if (this.restless.size < RESTLESS_MAX && (!isSame || this.#hidesWrite(placed))) this.restless.add(row.id);
    return false;
  }

  /** A new ctime alone means that the file was renamed or deleted, or that a program wrote it and set its mtime back. */
  #hidesWrite(placed: Placed): boolean {
    const { follower } = this.#parts;
    follower.readEvents();
    if (follower.lateWrites.has(placed.id)) return true;
    if (this.#row(placed).isWritten === 0 && !follower.isBlind) return false;
    using folder = follower.openFolder(placed.folder);
    using file = folder === null ? null : openInode(folder.handle, placed.name);
    return file?.id === placed.id;
  }

  #note({ id, path }: Placed, { handle }: Inode, seen: BigIntStats): void {
    const sql = 'UPDATE files SET ctime = ?, seen = ?, path = coalesce(path, ?) WHERE id = ?';
    this.#parts.tables.run(sql, String(statOf(handle).ctimeNs), seenOf(seen), path, id);
  }

  #row({ id }: Entry): FileRow {
    return this.#parts.tables.get('SELECT * FROM files WHERE id = ?', id) as FileRow;
  }
}
