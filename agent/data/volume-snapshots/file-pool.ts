import { linkSync, lstatSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { pathIn } from '../lib/volume-files/handles.ts';
import { unless } from '../../lib/files/system-calls.ts';
import { statOf } from '../lib/volume-files/inodes.ts';
import type { Tables } from '../lib/volume-files/tables.ts';
import type { FileCopier } from './file-copier.ts';
import { idOf, isUnsettled, readMeta, stampOf, type Inode } from './inodes.ts';
import type { StagedFiles } from './staged-files.ts';

export type FileRow = {
  readonly id: string;
  readonly stamp: string;
  /** After the last change that the still tree knows of. */
  readonly ctime: string;
  /** From before the file was linked. Null once anything else has changed its ctime. */
  readonly firstCtime: string | null;
  /** Null unless the file is staged. */
  readonly meta: string | null;
  /** It may have changed without a new stamp. */
  readonly isWritten: 0 | 1;
  /** Its first name in the tree. */
  readonly path: string | null;
};

type Parts = {
  readonly dir: string;
  readonly tables: Tables;
  readonly copier: FileCopier;
  readonly staged: StagedFiles;
};

/** A folder with a hard link or a staged copy of each file in a busy folder, named by its id. Renames in the volume cost nothing here. */
export class FilePool {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  update(folder: number, name: string, file: Inode): void {
    const { id, stats } = file;
    const { tables, staged } = this.#parts;
    const row = tables.get<FileRow>('SELECT * FROM files WHERE id = ?', id);
    if (row === undefined) {
      if (staged.includes(stats) || !this.#link(folder, name, file)) this.#stage(file, true);
      return;
    }
    const isSame = row.stamp === stampOf(stats) && row.isWritten === 0 && !staged.mapped.has(stats.ino);
    if (isSame && row.ctime === String(stats.ctimeNs)) return;
    if (row.meta !== null) this.#stage(file, false);
    else if (!isSame) this.replaceLink(file);
    else tables.run('UPDATE files SET ctime = ?, firstCtime = NULL WHERE id = ?', String(stats.ctimeNs), id);
  }

  /** Returns the file's ctime when the copying began. */
  replaceLink(file: Inode): bigint {
    unlinkSync(join(this.#parts.dir, file.id));
    const stats = statOf(file.handle);
    this.#stage({ ...file, stats }, true);
    return stats.ctimeNs;
  }

  #link(folder: number, name: string, { id, stats }: Inode): boolean {
    const path = join(this.#parts.dir, id);
    const refusals = ['ENOENT', 'EPERM', 'EXDEV', 'EMLINK', 'ENOTSUP'];
    if (unless(refusals, () => linkSync(pathIn(folder, name), path)) === null) return false;
    const linked = lstatSync(path, { bigint: true });
    if (idOf(linked) !== id) {
      // The dyno has just given the name to something else.
      unlinkSync(path);
      return false;
    }
    const sql = 'INSERT INTO files (id, stamp, ctime, firstCtime, isWritten) VALUES (?, ?, ?, ?, 0)';
    this.#parts.tables.run(sql, id, stampOf(stats), String(linked.ctimeNs), String(stats.ctimeNs));
    return true;
  }

  #stage(file: Inode, isNew: boolean): void {
    const { dir, copier, tables } = this.#parts;
    const { id, stats } = file;
    const isWritten = isUnsettled(stats);
    copier.copy(file, join(dir, id), isNew);
    const sql = 'REPLACE INTO files (id, stamp, ctime, meta, isWritten) VALUES (?, ?, ?, ?, ?)';
    tables.run(sql, id, stampOf(stats), String(stats.ctimeNs), readMeta(file), Number(isWritten));
  }
}
