import { namesIn } from '../lib/volume-files/handles.ts';
import { IN, Inotify } from '../lib/volume-files/inotify.ts';
import { type Kind, kindOf } from '../lib/volume-files/inodes.ts';
import type { Tables } from '../lib/volume-files/tables.ts';
import type { FilePool } from './file-pool.ts';
import { mustOpenInode, openInode, readMeta, type Inode } from './inodes.ts';
import { LateWrites } from './late-writes.ts';
import type { RestingFolders } from './resting-folders.ts';
import type { StagedFiles } from './staged-files.ts';

/** In the table `dirty`, these stand for all names of a folder, and for its own metadata. No file can have them. */
const [ALL, SELF] = ['/', ''];
const MARK = 'INSERT OR IGNORE INTO dirty';

type FolderRow = { readonly watch: number | null; readonly parent: string; readonly name: string };
/** For a resting folder, `meta` is one name in it. */
export type Entry = {
  readonly folder: string;
  readonly name: string;
  readonly kind: Kind | 'resting';
  readonly id: string;
  readonly meta: string | null;
};
type Parts = {
  readonly root: number;
  readonly tables: Tables;
  readonly pool: FilePool;
  readonly staged: StagedFiles;
  readonly resting: RestingFolders;
  readonly mustGoOn: () => void;
};

/** Keeps the tables and the pool in step with a volume's busy folders. After a pass during which no dyno ran, they are exact. */
export class VolumeFollower implements Disposable {
  readonly root: Entry;
  readonly lateWrites: LateWrites;
  readonly #parts: Parts;
  readonly #inotify = new Inotify();
  #isBlind = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.lateWrites = new LateWrites(parts.tables);
    using root = mustOpenInode(parts.root, '.');
    this.root = this.#entryOf(root, '', '', '');
  }

  /** Whether a write since the last pass may have gone unreported. */
  get isBlind(): boolean {
    return this.#isBlind || this.#parts.tables.get('SELECT 1 FROM folders WHERE watch IS NULL') !== undefined;
  }

  pass(mapped: Iterable<bigint>): void {
    const { tables, staged } = this.#parts;
    this.readEvents({ areLate: false });
    this.lateWrites.clear();
    if (this.isBlind) tables.run('UPDATE files SET isWritten = 1 WHERE meta IS NOT NULL');
    tables.run(`${MARK} SELECT id, ? FROM folders ${this.#isBlind ? '' : 'WHERE watch IS NULL'}`, ALL);
    this.#isBlind = false;
    // Some writes cause no event. A linked file is checked after the backup, but a staged one only here.
    tables.run(
      `${MARK} SELECT folder, name FROM files INDEXED BY staged_files CROSS JOIN entries USING (id) WHERE files.meta IS NOT NULL`,
    );
    for (const ino of mapped) {
      staged.mapped.add(ino);
      // The inode on any device: "." follows "-".
      tables.run(`${MARK} SELECT folder, name FROM entries WHERE id > ? AND id < ?`, `${ino}-`, `${ino}.`);
    }
    // A folder that has moved is out of reach until its new parent has been visited.
    while (this.#visitDirty());
  }

  /** A pass covers the events before it, so the freeze need not wait for `lateWrites` to follow them. */
  readEvents({ areLate }: { readonly areLate: boolean } = { areLate: true }): void {
    const { tables } = this.#parts;
    for (const event of this.#inotify.drain()) {
      const { watch, mask, name } = event;
      if ((mask & IN.OVERFLOW) !== 0) this.#isBlind = true;
      const folder = tables.get<{ id: string }>('SELECT id FROM folders WHERE watch = ?', watch)?.id;
      if (folder === undefined) continue;
      tables.run(`${MARK} VALUES (?, ?)`, folder, name);
      if (areLate) this.lateWrites.note(folder, event);
      if ((mask & (IN.MODIFY | IN.CLOSE_WRITE)) === 0) continue;
      tables.run(
        'UPDATE files SET isWritten = 1 WHERE id = (SELECT id FROM entries WHERE folder = ? AND name = ?)',
        folder,
        name,
      );
    }
  }

  /** Null unless the folder is where it was last seen. */
  openFolder(id: string): Inode | null {
    const way = new Map<string, string>();
    for (let at = id; at !== this.root.id;) {
      const row = this.#folder(at);
      if (row === undefined || way.has(at)) return null;
      way.set(at, row.name);
      at = row.parent;
    }
    let folder = mustOpenInode(this.#parts.root, '.');
    for (const [expected, name] of [...way].toReversed()) {
      using parent = folder;
      const child = openInode(parent.handle, name);
      if (child?.id !== expected || !child.stats.isDirectory()) {
        child?.[Symbol.dispose]();
        return null;
      }
      folder = child;
    }
    return folder;
  }

  [Symbol.dispose](): void {
    this.#inotify[Symbol.dispose]();
  }

  /** Returns whether it reached any folder. */
  #visitDirty(): boolean {
    const after = (id: string): string | undefined =>
      this.#parts.tables.get<{ folder: string }>(
        'SELECT folder FROM dirty WHERE folder > ? ORDER BY folder LIMIT 1',
        id,
      )?.folder;
    let hasVisited = false;
    for (let id = after(''); id !== undefined; id = after(id)) {
      using folder = this.openFolder(id);
      if (folder === null) continue;
      this.#visitFolder(folder);
      hasVisited = true;
    }
    return hasVisited;
  }

  #visitFolder(folder: Inode): void {
    const { tables } = this.#parts;
    const { id, handle } = folder;
    tables.run('UPDATE folders SET meta = ? WHERE id = ?', readMeta(folder), id);
    if (tables.get('SELECT 1 FROM dirty WHERE folder = ? AND name = ?', id, ALL) === undefined) {
      const after = (name: string): string | undefined =>
        tables.get<{ name: string }>(
          'SELECT name FROM dirty WHERE folder = ? AND name > ? ORDER BY name LIMIT 1',
          id,
          name,
        )?.name;
      for (let name = after(SELF); name !== undefined; name = after(name)) this.#visit(folder, name);
    } else {
      tables.run('DELETE FROM entries WHERE folder = ?', id);
      for (const name of namesIn(handle)) this.#visit(folder, name);
    }
    tables.run('DELETE FROM dirty WHERE folder = ?', id);
  }

  #visit(folder: Inode, name: string): void {
    const { tables, pool, mustGoOn } = this.#parts;
    mustGoOn();
    using inode = openInode(folder.handle, name);
    const kind = inode === null ? null : kindOf(inode.stats);
    if (inode === null || kind === null) {
      tables.run('DELETE FROM entries WHERE folder = ? AND name = ?', folder.id, name);
      return;
    }
    if (kind === 'folder') {
      const entry = this.#entryOf(inode, folder.id, name, `${this.#pathOf(folder.id)}/${name}`);
      tables.run(
        'REPLACE INTO entries VALUES (?, ?, ?, ?, ?)',
        folder.id,
        name,
        entry.kind,
        inode.id,
        entry.meta,
      );
      return;
    }
    if (kind === 'file') pool.update(folder.handle, name, inode);
    const meta = kind === 'symlink' || kind === 'fifo' ? readMeta(inode) : null;
    // Its other names get no event.
    if (meta !== null)
      tables.run('UPDATE entries SET meta = ? WHERE id = ? AND kind = ?', meta, inode.id, kind);
    tables.run('REPLACE INTO entries VALUES (?, ?, ?, ?, ?)', folder.id, name, kind, inode.id, meta);
  }

  /** Follows the folder from now on, unless it rests. */
  #entryOf(inode: Inode, parent: string, name: string, path: string): Entry {
    const { id } = inode;
    const meta = this.#folder(id) === undefined ? this.#parts.resting.nameIfResting(path, inode) : null;
    if (meta === null) this.#noteFolder(inode, parent, name);
    return { folder: parent, name, kind: meta === null ? 'folder' : 'resting', id, meta };
  }

  /** The folder must be reachable by `openFolder`. */
  #pathOf(id: string): string {
    let path = '';
    for (let row = this.#folder(id); row !== undefined && row.parent !== ''; row = this.#folder(row.parent))
      path = `/${row.name}${path}`;
    return path;
  }

  #noteFolder(folder: Inode, parent: string, name: string): void {
    const { tables } = this.#parts;
    // A new folder may have a deleted one's inode number, but never its watch.
    const watch = this.#inotify.add(folder.handle);
    if (this.#folder(folder.id)?.watch !== watch) tables.run(`${MARK} VALUES (?, ?)`, folder.id, ALL);
    tables.run(
      'REPLACE INTO folders VALUES (?, ?, ?, ?, ?)',
      folder.id,
      watch,
      parent,
      name,
      readMeta(folder),
    );
  }

  #folder(id: string): FolderRow | undefined {
    return this.#parts.tables.get<FolderRow>('SELECT watch, parent, name FROM folders WHERE id = ?', id);
  }
}
