/*
 * Holds a handle on each file that gets a name or is written in some volumes, so that it can be read after the name is
 * gone. Unlike a hard link, a handle changes nothing that an app can see, and a crash leaves nothing behind.
 * Each path starts with the id of its volume.
 */
import { chmodSync, closeSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '../../../src/errors.ts';
import type { WatchPhase } from '../../../src/interfaces/still-trees.ts';
import { namesIn, openRoot, pathIn } from '../lib/volume-files/handles.ts';
import { statOf } from '../lib/volume-files/inodes.ts';
import { IN, Inotify, type InotifyEvent, USER_WATCHES } from '../lib/volume-files/inotify.ts';
import { FileCopier } from './file-copier.ts';
import { type Inode, mustOpenInode, openInode, readMeta, writeMeta } from './inodes.ts';
import { DELETED, type WatchSetup } from './protocol.ts';

const OPEN_FILES = Number(/open files +(\d+)/.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? 1024);
/** The agent, its live copies and the readings themselves need the rest. */
const BOUNDS = { files: Math.min(10_000, OPEN_FILES / 4), folders: Math.min(100_000, USER_WATCHES / 4) };
/** Leaves room for the folders in which a backup and a restore work. */
const PATH_BYTES_MAX = 2048;
const SPARE_BYTES_MAX = 2 * 1024 ** 3;
/** An upload may have got its name before the watch began. The first reading then has only a part of it. */
const EVENTS = IN.NAMES | IN.CLOSE_WRITE;

/** `parents` has the `Meta` of each folder above the file, by path. */
type Held = { readonly file: Inode; readonly parents: ReadonlyMap<string, string>; hasLeft: boolean };

export class NewFiles implements Disposable {
  /** The first reason why a file may have been missed. */
  gap: string | null = null;
  readonly #setup: WatchSetup;
  readonly #mustGoOn: () => void;
  readonly #bounds: typeof BOUNDS;
  readonly #copier: FileCopier;
  readonly #spareBytes: number;
  readonly #inotify: Inotify;
  readonly #folders = new Map<number, string>();
  readonly #held = new Map<string, Held>();
  #phase: WatchPhase = 'before';

  constructor(setup: WatchSetup, mustGoOn: () => void, bounds: typeof BOUNDS = BOUNDS) {
    this.#setup = setup;
    this.#mustGoOn = mustGoOn;
    this.#bounds = bounds;
    mkdirSync(setup.dir, { recursive: true, mode: 0o700 });
    this.#copier = new FileCopier(setup.dir, mustGoOn);
    this.#spareBytes = Math.min(SPARE_BYTES_MAX, this.#copier.roomBytes() / 2);
    this.#inotify = new Inotify();
    this.#walk([...setup.sources.keys()], false);
  }

  enter(phase: WatchPhase): void {
    this.readEvents();
    this.#phase = phase;
  }

  readEvents(): void {
    this.#orGap(() => {
      for (const event of this.#inotify.drain()) this.#note(event);
      if (this.#held.size === 0 || this.#copier.roomBytes() >= this.#spareBytes) return;
      // A deleted file takes room for as long as it has a handle.
      for (const path of this.#held.keys()) this.#release(path);
      this.gap ??= 'the disk is nearly full';
    });
  }

  /** Copies the files that have lost their names, and lets go of all. Returns the volumes that have such files. */
  save(): readonly string[] {
    this.readEvents();
    using owned = new DisposableStack();
    const home = owned.adopt(openRoot(this.#setup.dir), closeSync);
    const folders = new Map<string, string>();
    for (const [path, held] of this.#held) {
      this.#orGap(() => {
        using current = this.#open(path);
        if (!held.hasLeft && current?.id === held.file.id) return;
        this.#copy(home, path, held);
        for (const [parent, meta] of held.parents) folders.set(parent, meta);
      });
      this.#release(path);
    }
    for (const [path, meta] of folders) {
      writeMeta(home, DELETED + path, 'folder', meta);
      using folder = mustOpenInode(home, DELETED + path);
      // A restore without root moves files out of it.
      chmodSync(pathIn(home, DELETED + path), Number(folder.stats.mode) | 0o700);
    }
    return [...this.#setup.sources.keys()].filter((volume) => folders.has(volume));
  }

  [Symbol.dispose](): void {
    for (const path of this.#held.keys()) this.#release(path);
    this.#inotify[Symbol.dispose]();
  }

  #note({ watch, mask, name }: InotifyEvent): void {
    if (mask & IN.OVERFLOW) this.gap ??= 'names changed too fast';
    if (mask & IN.IGNORED) this.#folders.delete(watch);
    const folder = this.#folders.get(watch);
    if (folder === undefined || name === '') return;
    const path = `${folder}/${name}`;
    if (mask & IN.CLOSE_WRITE && this.#held.has(path)) return;
    const isMovedFolder = (mask & IN.IS_FOLDER) !== 0 && (mask & IN.MOVED_FROM) !== 0;
    for (const each of isMovedFolder
      ? this.#held.keys().filter((key) => key.startsWith(`${path}/`))
      : [path]) {
      const held = this.#held.get(each);
      if (this.#phase === 'before') this.#release(each);
      else if (held !== undefined) held.hasLeft = true;
    }
    if (this.#phase !== 'after') this.#walk([path], true);
  }

  /** Watches a folder before it lists it, so that each name is in the list or in an event. */
  #walk(paths: string[], areNew: boolean): void {
    for (const path of paths)
      this.#orGap(() => {
        const parents = new Map<string, string>();
        const inode = this.#open(path, areNew ? parents : undefined);
        if (inode?.stats.isFile() === true && areNew) return this.#hold(path, inode, parents);
        using folder = inode;
        if (folder?.stats.isDirectory() !== true) return;
        const { files, folders } = this.#bounds;
        const watch = this.#folders.size < folders ? this.#inotify.add(folder.handle, EVENTS) : null;
        if (watch === null) throw new Error('there are too many folders to watch');
        this.#folders.set(watch, path);
        for (const name of namesIn(folder.handle, (entry) => areNew || entry.isDirectory())) {
          if (paths.length > files + folders) throw new Error('there are too many names');
          paths.push(`${path}/${name}`);
        }
      });
  }

  #hold(path: string, file: Inode, parents: Held['parents']): void {
    this.#release(path);
    this.#held.set(path, { file, parents, hasLeft: false });
    if (this.#held.size <= this.#bounds.files) return;
    // The oldest is the most likely to be in the first reading, or to stay where it is.
    const [oldest = path] = this.#held.keys();
    this.#release(oldest);
    this.gap ??= 'there are too many new files';
  }

  #release(path: string): void {
    this.#held.get(path)?.file[Symbol.dispose]();
    this.#held.delete(path);
  }

  /** Follows no link. Null if the path is gone. */
  #open(path: string, parents?: Map<string, string>): Inode | null {
    if (path.length > PATH_BYTES_MAX) throw new Error('a path is too long');
    const [volume = '', ...names] = path.split('/');
    using owned = new DisposableStack();
    const root = owned.adopt(openRoot(this.#setup.sources.get(volume) ?? ''), closeSync);
    let [inode, reached] = [openInode(root, '.'), volume];
    for (const name of names) {
      using parent: Inode | null = inode;
      if (parent?.stats.isDirectory() !== true) return null;
      parents?.set(reached, readMeta(parent));
      [inode, reached] = [openInode(parent.handle, name), `${reached}/${name}`];
    }
    return inode;
  }

  /** Only a complete copy gets its name. The tree has no links, so whole paths are safe in it. */
  #copy(home: number, path: string, held: Held): void {
    const file = { ...held.file, stats: statOf(held.file.handle) };
    const draft = join(this.#setup.dir, 'draft');
    rmSync(draft, { force: true });
    this.#copier.mustHaveRoom(Number(file.stats.blocks) * 512 + this.#spareBytes);
    this.#copier.copy(file, draft, true);
    writeMeta(home, 'draft', 'file', readMeta(file));
    for (const parent of held.parents.keys()) mkdirSync(pathIn(home, DELETED + parent), { recursive: true });
    renameSync(draft, pathIn(home, DELETED + path));
  }

  /** One file's failure must not cost the others. */
  #orGap(work: () => void): void {
    try {
      this.#mustGoOn();
      work();
    } catch (error) {
      this.gap ??= messageOf(error);
    }
  }
}
