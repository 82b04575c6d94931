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
import { statOf } from '../lib/volume-files/inodes.ts';
import type { Tables } from '../lib/volume-files/tables.ts';
import type { AttemptFindings } from './attempt-findings.ts';
import type { FilePool, FileRow } from './file-pool.ts';
import { mustOpenInode, openInode, stampOf, writeMeta, type Inode, type Meta } from './inodes.ts';
import { seenOf, type LastTree, UNKNOWN } from './last-tree.ts';
import { POOL, TREE } from './protocol.ts';
import type { StagedFiles } from './staged-files.ts';
import type { Entry, VolumeFollower } from './volume-follower.ts';

/** `path` starts at the volume's root, which is empty. */
type Placed = Entry & { readonly path: string };
type Parts = {
  /** The folder of pool and tree. Paths below it pass only through folders that this class made. */
  readonly home: number;
  readonly source: string;
  readonly tables: Tables;
  readonly staged: StagedFiles;
  readonly findings: AttemptFindings;
  readonly pool: FilePool;
  readonly follower: VolumeFollower;
  readonly last: LastTree;
  readonly mustGoOn: () => void;
};

/**
 * Gives the pool's files their names, and later takes them away. Each time, it checks that linked files are unchanged.
 * A resting folder is only a symbolic link here.
 */
export class PrivateTree {
  readonly #parts: Parts;
  #ignoresCtime = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Returns whether restic may still ignore ctime. */
  build(ignoresCtime: boolean): boolean {
    const { tables, follower, home } = this.#parts;
    this.#ignoresCtime = ignoresCtime;
    this.#place({ ...follower.root, path: '' });
    const after = (row: number): (Placed & { row: number }) | undefined =>
      tables.get(
        "SELECT rowid AS row, * FROM placed WHERE rowid > ? AND kind = 'folder' ORDER BY rowid LIMIT 1",
        row,
      );
    for (let folder = after(0); folder !== undefined; folder = after(folder.row))
      for (const entry of tables.each<Entry>('SELECT * FROM entries WHERE folder = ?', folder.id))
        this.#place({ ...entry, path: `${folder.path}/${entry.name}` });
    const folders =
      "SELECT path, folders.meta FROM placed CROSS JOIN folders USING (id) WHERE kind = 'folder'";
    for (const { path, meta } of tables.each<{ path: string; meta: string }>(folders))
      writeMeta(home, TREE + path, 'folder', meta);
    return this.#ignoresCtime;
  }

  restingFolders(): readonly Placed[] {
    return this.#parts.tables.all("SELECT * FROM placed WHERE kind = 'resting'");
  }

  /** Returns the number of files that it had. */
  dismantle(): number {
    const { tables, home, last } = this.#parts;
    this.#checkWaysToResting();
    for (const placed of tables.each<Placed>('SELECT * FROM placed ORDER BY rowid')) {
      const path = pathIn(home, TREE + placed.path);
      if (placed.kind === 'folder') chmodSync(path, 0o700);
      if (placed.kind !== 'file') continue;
      using file = mustOpenInode(home, TREE + placed.path);
      this.#check(placed, file);
      unlinkSync(path);
      this.#note(placed, file, file.stats);
    }
    let count = 0;
    for (const { path, seen, firstCtime, ctime, meta } of tables.each<
      FileRow & { path: string; seen: string }
    >(
      "SELECT placed.path, seen, firstCtime, ctime, files.meta FROM placed CROSS JOIN files USING (id) WHERE kind = 'file'",
    )) {
      if (firstCtime !== null) last.relink(path, { seen, ctime }, firstCtime);
      last.note(path, { seen, ctime: meta === null ? (firstCtime === null ? UNKNOWN : ctime) : null });
      count += 1;
    }
    last.save();
    return count;
  }

  /** If a folder on the way was renamed even for a moment, a link may have led anywhere on the host. */
  #checkWaysToResting(): void {
    const { tables, follower, findings } = this.#parts;
    follower.readEvents();
    const renamed = new Set(
      tables
        .all<Placed>("SELECT path FROM placed WHERE kind IN ('folder', 'resting') AND id IN late_writes")
        .map(({ path }) => path),
    );
    const { isBlind } = follower;
    for (const { path } of this.restingFolders())
      for (let way = path; way !== ''; way = way.slice(0, way.lastIndexOf('/')))
        if (isBlind || renamed.has(way)) findings.noteMove(way.slice(0, way.lastIndexOf('/')));
  }

  #place(placed: Placed): void {
    const { tables, home, source, mustGoOn } = this.#parts;
    const { path, kind, id, folder, name, meta } = placed;
    const at = pathIn(home, TREE + path);
    mustGoOn();
    if (kind === 'folder') mkdirSync(at, 0o700);
    else if (kind === 'file') this.#placeFile(placed);
    else if (kind === 'resting')
      symlinkSync(Buffer.concat([Buffer.from(source), Buffer.from(path, 'latin1')]), at);
    else {
      const { target } = JSON.parse(meta ?? '') as Meta;
      if (target === null) systemCall('mkfifo', pathIn(home, `${TREE + path}\0`), 0o600);
      else symlinkSync(Buffer.from(target, 'latin1'), at);
      writeMeta(home, TREE + path, kind, meta ?? '');
    }
    tables.run('INSERT INTO placed VALUES (?, ?, ?, ?, ?, ?)', path, kind, id, folder, name, meta);
  }

  #placeFile(placed: Placed): void {
    const { home, last } = this.#parts;
    const row = this.#row(placed);
    const from = row.path === null ? `${POOL}/${row.id}` : TREE + row.path;
    if (row.path === null && row.meta !== null) writeMeta(home, from, 'file', row.meta);
    using file = mustOpenInode(home, from);
    const isUntouched = this.#check(placed, file, row);
    const ctime = row.meta === null ? ((isUntouched ? row.firstCtime : null) ?? 'touched') : null;
    if (this.#ignoresCtime && last.deceives(placed.path, file.stats, ctime)) {
      // A new copy often gets the inode number of the last one.
      if (row.meta !== null) setMtime(file.handle, file.stats.mtimeNs ^ 1n);
      else if (row.path === null && this.#stageLate(placed, file, row)) return this.#placeFile(placed);
      if (last.deceives(placed.path, statOf(file.handle), ctime)) this.#ignoresCtime = false;
    }
    (row.path === null ? renameSync : linkSync)(pathIn(home, from), pathIn(home, TREE + placed.path));
    this.#note(placed, file, statOf(file.handle));
  }

  #stageLate({ path }: Placed, file: Inode, row: FileRow): boolean {
    const { pool, staged, findings } = this.#parts;
    if (!staged.takeSpare(Number(file.stats.blocks) * 512)) return false;
    const ctime = pool.replaceLink(file);
    const stats = statOf(file.handle);
    if (stampOf(stats) !== row.stamp || stats.ctimeNs !== ctime) findings.noteEdit(path, row.id);
    return true;
  }

  /** Notes a linked file that has changed. Returns whether nothing at all has touched it. */
  #check(placed: Placed, { stats }: Inode, row: FileRow = this.#row(placed)): boolean {
    const isSame = stampOf(stats) === row.stamp;
    if (row.meta !== null || (isSame && String(stats.ctimeNs) === row.ctime)) return true;
    this.#parts.tables.run('UPDATE files SET firstCtime = NULL WHERE id = ?', row.id);
    if (!isSame || this.#hidesWrite(placed)) this.#parts.findings.noteEdit(placed.path, row.id);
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
