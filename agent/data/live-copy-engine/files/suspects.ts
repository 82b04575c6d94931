import { IN, Inotify, type InotifyEvent, USER_WATCHES } from '../../lib/volume-files/inotify.ts';
import type { FileIndex, Node } from './file-index.ts';

/** Reasons to look at a node, as bits. */
export const WHY = {
  /** No write is known, so size and mtime decide. */
  touched: 1,
  /** The regular search for changes that caused no event. */
  patrolled: 2,
  /** Events may have been missed, so ctime counts too. */
  unknown: 4,
  /** It may have been written through a mapping. */
  mapped: 8,
  written: 16,
} as const;

/** Beyond this, a walk of the whole tree replaces the lists. */
const SUSPECTS_MAX = 100_000;
const POLLED_MAX = 1000;
/** Only a watch on the file reports a write through a name that is gone. Each takes 1 KiB of kernel memory. */
const FILE_WATCHES_MAX = Math.min(32_768, USER_WATCHES / 4);
/** Of all volumes, so that folders get the rest. */
let fileWatches = 0;

/** What may differ from the index. */
export class Suspects implements Disposable {
  readonly nodes = new Map<number, number>();
  readonly names = new Map<number, Set<string>>();
  /** Folders whose entries are all suspect. */
  readonly listings = new Map<number, number>();
  hasSeenEvents = false;
  /** Of the last event. Monotonic. */
  heardAt = -Infinity;
  /** Files that are open for writing. They can change without an event, so every pass looks at them. */
  opened = new Set<number>();
  /** Files whose last write caused no event. */
  readonly silent = new Set<number>();
  readonly #index: FileIndex;
  readonly #inotify: Inotify | null;
  readonly #watched = new Map<number, number>();
  readonly #watches = new Map<number, number>();
  readonly #watchedFiles = new Set<number>();
  readonly #unwatchedFolders = new Set<number>();
  readonly #polled = new Set<number>();
  /** Files that have had their own watch since they were compared, with no event lost. */
  readonly #followed = new Set<number>();
  /** When to look again at files whose stamps prove nothing yet. Monotonic. */
  readonly #unproven = new Map<number, number>();
  #addedNames = 0;
  #isAll = true;

  constructor(index: FileIndex, isWatching: boolean) {
    this.#index = index;
    this.#inotify = isWatching ? new Inotify() : null;
  }

  /** Starts a pass. Returns whether events were missed. */
  gather(): boolean {
    this.drain();
    const wasAll = this.#isAll;
    for (const id of wasAll ? this.#index.folders() : this.#unwatchedFolders)
      this.addListing(id, WHY.unknown);
    for (const id of [...this.#polled, ...this.opened]) this.addNode(id, WHY.touched);
    this.#isAll = false;
    this.#addedNames = 0;
    return wasAll;
  }

  drain(): void {
    for (const event of this.#inotify?.drain() ?? []) this.#note(event);
  }

  /** Whether nothing up to now suggests a change, and events would tell of one. */
  isEmpty(): boolean {
    this.drain();
    const lists = [this.nodes, this.names, this.listings, this.#unwatchedFolders];
    return !this.#isAll && lists.every(({ size }) => size === 0);
  }

  /** Whether every pass has files to look at. */
  get isPolling(): boolean {
    return this.#polled.size + this.opened.size > 0;
  }

  addAll(): void {
    this.#isAll = true;
    this.#followed.clear();
  }

  /** Whether no event up to now suggests a change of the file's contents, or of the folder's names. */
  isQuiet(id: number): boolean {
    this.drain();
    const isWritten = ((this.nodes.get(id) ?? 0) & (WHY.written | WHY.mapped)) !== 0;
    return !this.#isAll && !isWritten && !this.names.has(id);
  }

  follow(id: number): void {
    if (!this.#isAll && this.#watchedFiles.has(id)) this.#followed.add(id);
  }

  /** Whether the events prove that nothing has written to the file since it was compared. */
  vouchesFor(id: number): boolean {
    return this.#followed.has(id) && !this.opened.has(id) && this.isQuiet(id);
  }

  revisit(id: number, afterMs: number): void {
    if (this.#unproven.size < SUSPECTS_MAX) this.#unproven.set(id, performance.now() + afterMs);
  }

  addRevisits(): void {
    const now = performance.now();
    for (const [id, at] of this.#unproven) {
      if (at > now) continue;
      this.#unproven.delete(id);
      this.addNode(id, WHY.patrolled);
    }
  }

  addNode(id: number, why: number): void {
    this.nodes.set(id, why | (this.nodes.get(id) ?? 0));
  }

  addListing(id: number, why: number): void {
    this.listings.set(id, why | (this.listings.get(id) ?? 0));
  }

  addName(parent: number, name: string): void {
    const names = this.names.get(parent) ?? new Set();
    if (!names.has(name)) this.#addedNames += 1;
    this.names.set(parent, names.add(name));
  }

  /** Looks at a file in every pass, in case `opened` lacks it. MySQL writes with `io_submit`, which causes no event. */
  poll(id: number, isActive: boolean): void {
    if (isActive) this.#polled.delete(id);
    if (isActive || this.#polled.size < POLLED_MAX) this.#polled.add(id);
    const [oldest = id] = this.#polled;
    if (this.#polled.size > POLLED_MAX) this.#polled.delete(oldest);
  }

  watch({ id, kind }: Node, handle: number): void {
    const isFolder = kind === 'folder';
    if (this.#inotify === null || this.#watches.has(id)) return;
    if (!isFolder && fileWatches >= FILE_WATCHES_MAX) return;
    const watch = this.#inotify.add(handle);
    if (watch === null) {
      if (isFolder) this.#unwatchedFolders.add(id);
      return;
    }
    this.#unwatchedFolders.delete(id);
    this.#release(watch);
    this.#watches.set(id, watch);
    this.#watched.set(watch, id);
    if (!isFolder) {
      this.#watchedFiles.add(id);
      fileWatches += 1;
    }
  }

  forget(id: number): void {
    this.silent.delete(id);
    for (const list of [
      this.nodes,
      this.names,
      this.listings,
      this.#unwatchedFolders,
      this.#polled,
      this.#unproven,
      this.opened,
    ])
      list.delete(id);
    const watch = this.#watches.get(id);
    if (watch === undefined) return;
    this.#inotify?.remove(watch);
    this.#release(watch);
  }

  [Symbol.dispose](): void {
    for (const watch of this.#watched.keys()) this.#release(watch);
    this.#inotify?.[Symbol.dispose]();
  }

  #release(watch: number): void {
    const id = this.#watched.get(watch);
    if (id === undefined) return;
    this.#watched.delete(watch);
    this.#watches.delete(id);
    this.#followed.delete(id);
    if (this.#watchedFiles.delete(id)) fileWatches -= 1;
  }

  #note({ watch, mask, name }: InotifyEvent): void {
    this.hasSeenEvents = true;
    this.heardAt = performance.now();
    if (mask & IN.OVERFLOW) {
      // The end of a watch may be among the lost events, so the walk asks for each watch again.
      for (const lost of this.#watched.keys()) this.#release(lost);
      this.addAll();
    }
    const id = this.#watched.get(watch);
    if (id === undefined) return;
    if (mask & IN.IGNORED) {
      // The inode is gone, and a new file may get its number.
      if (this.#watchedFiles.has(id)) this.addNode(id, WHY.written);
      else this.addListing(id, WHY.unknown);
      this.#release(watch);
    } else if (this.nodes.size + this.#addedNames > SUSPECTS_MAX) {
      this.addAll();
    } else if (mask & IN.NAMES) {
      this.addName(id, name);
      this.addNode(id, WHY.touched);
    } else {
      const node = name === '' ? id : this.#index.child(id, name);
      if (node === undefined) this.addName(id, name);
      else if (mask & IN.MODIFY) this.addNode(node, WHY.written);
      else this.addNode(node, mask & IN.CLOSE_WRITE ? WHY.mapped : WHY.touched);
    }
  }
}
