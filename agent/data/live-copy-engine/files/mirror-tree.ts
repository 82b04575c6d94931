import { chmodSync, closeSync, fsyncSync, lstatSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { mayChangeOwners } from '../../../lib/processes/capabilities.ts';
import { openHandle, openRoot, pathIn, pathOf } from '../../lib/volume-files/handles.ts';
import { systemCall } from '../../../lib/files/system-calls.ts';
import { statOf } from '../../lib/volume-files/inodes.ts';
import { damaged, type Link, ROOT } from './changes.ts';
import type { FileIndex } from './file-index.ts';
import { OpenFolders } from './open-folders.ts';

/** Beyond this, one sync of the file system is faster, although it also waits for other programs' writes. */
const SYNCED_SINGLY_MAX = 64;

/** Finds a mirror's nodes while a batch is half applied. A node is at `stage/ID`, or else where the index has it. */
export class MirrorTree implements Disposable {
  readonly #index: FileIndex;
  readonly #root: string;
  readonly #stage: number;
  readonly #folders: OpenFolders;
  readonly #unsynced = new Map<number, number>();
  /** Links and FIFOs cannot be synced singly, and btrfs does not sync them with their folder. */
  #hasSpecialFiles = false;

  constructor(dir: string, index: FileIndex) {
    this.#index = index;
    this.#root = join(dir, 'files');
    this.#stage = openSync(join(dir, 'stage'), 'r');
    this.#folders = new OpenFolders(index, {
      top: (id) => this.#openTop(id),
      child: (parent, { name }) => openHandle(parent, name),
    });
  }

  staged(id: number): string {
    return `${pathOf(this.#stage)}/${id}`;
  }

  /** The path of a name, valid until the next call. */
  path({ parent, name }: Link): Buffer {
    return pathIn(this.#folder(parent), name);
  }

  pathToChange(link: Link): Buffer {
    this.#prepare(link.parent, this.#folder(link.parent));
    return this.path(link);
  }

  /** The caller closes the handle. */
  openToChange(id: number): number {
    const link = this.#index.linkTo(id);
    const handle =
      this.#openTop(id) ?? (link === undefined ? null : openHandle(this.#folder(link.parent), link.name));
    if (handle === null) throw damaged('a file is missing');
    this.#prepare(id, handle);
    return handle;
  }

  sync(): void {
    if (this.#hasSpecialFiles || this.#unsynced.size > SYNCED_SINGLY_MAX) this.syncFileSystem();
    else for (const fd of [...this.#unsynced.values(), this.#stage]) fsyncSync(fd);
  }

  syncFileSystem(): void {
    systemCall('syncfs', this.#stage);
  }

  [Symbol.dispose](): void {
    this.#folders[Symbol.dispose]();
    for (const fd of [...this.#unsynced.values(), this.#stage]) closeSync(fd);
  }

  #openTop(id: number): number | null {
    if (id === ROOT) return openRoot(this.#root);
    // Most nodes are not staged, and a failed `open` costs an exception.
    return lstatSync(this.staged(id), { throwIfNoEntry: false }) ? openHandle(this.#stage, `${id}`) : null;
  }

  #folder(id: number): number {
    const handle = this.#folders.get(id);
    if (handle === null) throw damaged('a folder is missing');
    return handle;
  }

  /** Makes the node writable until its attributes are set, and notes it for `sync`. */
  #prepare(id: number, handle: number): void {
    const isNoted = this.#unsynced.has(id) || this.#unsynced.size > SYNCED_SINGLY_MAX;
    if (isNoted && mayChangeOwners()) return;
    const stat = statOf(handle);
    if (!stat.isFile() && !stat.isDirectory()) {
      this.#hasSpecialFiles = true;
      return;
    }
    if (!mayChangeOwners() && (stat.mode & 0o600n) !== 0o600n) chmodSync(pathOf(handle), 0o700);
    if (!isNoted) this.#unsynced.set(id, openSync(pathOf(handle), 'r'));
  }
}
