/* A host folder is restored in batches, each of which fits on the data disk on its way from restic to the folder. */

/** Begins the name of a file that a restore is still writing. Backups leave those out. */
export const DRAFT_PREFIX = '.kith-restore-';
/** restic gets each path as an argument, and compares every name that it passes with all of them. */
const PATHS_MAX = 400;
/** Bounds restic's memory, and the time in which the folder's helper must answer. */
const FILES_MAX = 20_000;

/** `path` is relative to the host folder. */
export type SavedEntry = { readonly path: string; readonly isFolder: boolean; readonly bytes: number };

/** A path of a folder stands for all that is in it. */
export type Batch = { readonly paths: readonly string[]; readonly bytes: number };

export type AddedFiles = {
  readonly added: number;
  readonly replaced: number;
  readonly bytes: number;
  /** The entries that could not get their owner. */
  readonly unowned: number;
  /** The names that have a file or link where the backup has a folder, or the reverse. */
  readonly blocked: number;
  readonly firstBlocked: string | null;
};

export const NOTHING_ADDED: AddedFiles = {
  added: 0,
  replaced: 0,
  bytes: 0,
  unowned: 0,
  blocked: 0,
  firstBlocked: null,
};

type Wanted = { readonly path: string; readonly bytes: number };
/** A folder whose entries are still arriving. They begin at `start` in the pending list. */
type Open = { readonly path: string; readonly isWanted: boolean; start: number; isWhole: boolean };

/** Names the wanted entries of a backup with few paths. Only a single file makes a batch exceed its limit. */
export class BatchPlanner {
  readonly #bytesMax: number;
  readonly #batches: Batch[] = [];
  readonly #open: Open[] = [{ path: '', isWanted: false, start: 0, isWhole: true }];
  #pending: Wanted[] = [];
  #pendingBytes = 0;
  #pendingFiles = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Each folder must come just before its contents. */
  add({ path, isFolder, bytes }: SavedEntry, isWanted: boolean): void {
    while (this.#open.length > 1 && !path.startsWith(`${this.#open.at(-1)?.path}/`)) this.#close();
    if (isFolder) return void this.#open.push({ path, isWanted, start: this.#pending.length, isWhole: true });
    if (!isWanted) return this.split();
    if (this.#pendingBytes + bytes > this.#bytesMax || this.#pendingFiles === FILES_MAX) this.#flush();
    this.#pendingFiles += 1;
    this.#pending.push({ path, bytes });
    this.#pendingBytes += bytes;
    // A file that may not fit must not take others with it.
    if (bytes > this.#bytesMax) this.#flush();
  }

  /** Notes that the open folders have an entry that is not wanted. */
  split(): void {
    for (const folder of this.#open) folder.isWhole = false;
  }

  finish(): readonly Batch[] {
    while (this.#open.length > 0) this.#close();
    this.#flush();
    return this.#batches;
  }

  #close(): void {
    const { path, isWanted, start, isWhole } = this.#open.pop() as Open;
    if (!isWhole) return;
    if (!isWanted && start === this.#pending.length) return this.split();
    this.#pending.push({ path, bytes: sumOf(this.#pending.splice(start)) });
  }

  #flush(): void {
    if (this.#pending.length === 0) return;
    for (let at = 0; at < this.#pending.length; at += PATHS_MAX) {
      const some = this.#pending.slice(at, at + PATHS_MAX);
      this.#batches.push({ paths: some.map(({ path }) => path), bytes: sumOf(some) });
    }
    for (const folder of this.#open) {
      folder.isWhole &&= folder.start === this.#pending.length;
      folder.start = 0;
    }
    [this.#pending, this.#pendingBytes, this.#pendingFiles] = [[], 0, 0];
  }
}

export function sumOf(all: readonly { readonly bytes: number }[]): number {
  return all.reduce((sum, { bytes }) => sum + bytes, 0);
}

export function addedTogether(a: AddedFiles, b: AddedFiles): AddedFiles {
  return {
    added: a.added + b.added,
    replaced: a.replaced + b.replaced,
    bytes: a.bytes + b.bytes,
    unowned: a.unowned + b.unowned,
    blocked: a.blocked + b.blocked,
    firstBlocked: a.firstBlocked ?? b.firstBlocked,
  };
}
