import { closeSync, openSync, statfsSync, existsSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { unless } from '../../lib/volume-files/system-calls.ts';
import { type Change, checked, encodeChange, ROOT } from './changes.ts';
import { FileIndex } from './file-index.ts';
import { Scanner } from './scanner.ts';
import { Spool } from './spool.ts';
import { Suspects, WHY } from './suspects.ts';
import { Inspector } from '../verification/inspector.ts';
import type { Replies, Request } from '../verification/requests.ts';
import { WriterSide } from '../verification/writer-side.ts';
import { FormerIndex } from '../verification/former-index.ts';

export type SourcePaths = {
  readonly folder: string;
  readonly index: string;
  /** The index that the folder had as a mirror, if it was one. */
  readonly taken: string;
};
export type Job =
  | { readonly tag: 'pass'; readonly mapped: ReadonlySet<bigint>; readonly isStill: boolean }
  | { readonly tag: 'forget' };
export type Progress = {
  readonly state: 'working' | 'settled' | 'unsettled';
  readonly workMs: number;
  /** These three describe the batch. */
  readonly bytes: number;
  readonly newNodes: number;
  readonly isFull: boolean;
};

/** These bound the memory on both sides, and the work that an interruption wastes. */
const BATCH_BYTES = 16 * 1024 ** 2;
const BATCH_CHANGES = 20_000;
/** The kernel queues 16,384 events by default. */
const DRAIN_MS = 500;
const COMMIT_ROOM_BYTES = 2 * 1024 ** 2;
const PATROL_EVERY_MS = 3_600_000;
const PATROL_FOLDERS_MAX = 50;
const PATROL_NAMES = 2000;

/** The writer's side of one volume in a feed. Its committed index describes the batches that the holder has stored. */
export class SourceFiles {
  /** All share one timer, so that an idle volume does not wake the thread. */
  static readonly #open = new Set<SourceFiles>();
  static #timer: NodeJS.Timeout | undefined;
  readonly #paths: SourcePaths;
  readonly #former: FormerIndex;
  readonly #spool: Spool;
  #index: FileIndex;
  #suspects: Suspects;
  #scanner: Scanner | null = null;
  #job: Generator<void, boolean | void> | null = null;
  #mapped: ReadonlySet<bigint> = new Set();
  #changes = 0;
  #newNodes = 0;
  #unpatrolled: number[] = [];
  #patrolledAt = performance.now();

  constructor(paths: SourcePaths) {
    if (!existsSync(paths.index)) unless(['ENOENT'], () => renameSync(paths.taken, paths.index));
    this.#paths = paths;
    this.#former = new FormerIndex(paths.index);
    this.#spool = new Spool(paths.index);
    this.#index = new FileIndex(paths.index);
    this.#suspects = new Suspects(this.#index, true);
    SourceFiles.#open.add(this);
    if (SourceFiles.#open.size === 1)
      SourceFiles.#timer = setInterval(() => {
        for (const each of SourceFiles.#open) each.#suspects.drain();
      }, DRAIN_MS).unref();
  }

  token(): string {
    return this.#index.fact('token');
  }

  /** Empties the index, for `learn` to fill it with the holder's. */
  reset(key: string): void {
    const isBlank = this.#index.lastId() === ROOT;
    this.#release();
    this.#former.keep(isBlank);
    rmSync(this.#paths.index, { recursive: true, force: true });
    this.#index = new FileIndex(this.#paths.index);
    this.#index.setFact('key', key);
    this.#suspects = new Suspects(this.#index, true);
  }

  learn(page: Uint8Array): void {
    for (const change of JSON.parse(Buffer.from(page).toString()) as Change[])
      this.#index.apply(checked(change));
  }

  /** Ends the learning. */
  learned(token: string): void {
    this.#index.setFact('token', token);
    this.#former.passOn(this.#index);
  }

  /** Only between rounds, because it commits the index. */
  verify(request: Request): Replies[Request['do']] {
    if (this.#job !== null || this.#spool.bytes > 0) throw new Error('A round is under way');
    using inspector = new Inspector(
      this.#index,
      new WriterSide(this.#paths.folder, this.#index, this.#suspects),
    );
    return inspector.answer(request);
  }

  /** Makes the next round read the file. */
  suspect(id: number): void {
    this.#index.stamp(id, null);
    this.#suspects.addNode(id, WHY.written);
  }

  /** Adds the next few folders of an hourly walk, which an idle volume is spared. */
  patrol(): void {
    this.#suspects.addRevisits();
    const isDue = this.#suspects.hasSeenEvents && performance.now() - this.#patrolledAt > PATROL_EVERY_MS;
    if (isDue && this.#unpatrolled.length === 0) {
      this.#unpatrolled = this.#index.folders();
      this.#patrolledAt = performance.now();
      this.#suspects.hasSeenEvents = false;
    }
    for (let folders = 0, names = 0; folders < PATROL_FOLDERS_MAX && names < PATROL_NAMES; folders += 1) {
      const id = this.#unpatrolled.pop();
      if (id === undefined) return;
      if (this.#index.node(id)?.kind === 'folder') this.#suspects.addListing(id, WHY.patrolled);
      names += this.#index.children(id).take(PATROL_NAMES).toArray().length;
    }
  }

  /** Starts a job, or with null continues the unfinished one. Unless frozen, it stops at a full batch. */
  work(job: Job | null, limitMs: number, isFrozen: boolean): Progress {
    const startedAt = performance.now();
    if (job !== null) this.#job = this.#run(job);
    let state: Progress['state'] = this.#job === null ? 'unsettled' : 'working';
    while (this.#job !== null) {
      if (!isFrozen && this.#isFull()) break;
      const { done, value } = this.#job.next();
      if (!done && performance.now() - startedAt >= limitMs) break;
      if (!done) continue;
      this.#job = null;
      state = value === false ? 'unsettled' : 'settled';
    }
    const workMs = performance.now() - startedAt;
    return { state, workMs, bytes: this.#spool.bytes, newNodes: this.#newNodes, isFull: this.#isFull() };
  }

  /** A whole round's work if nothing has changed. Otherwise it returns false, and `work` must finish the pass. */
  isUnchanged(mapped: ReadonlySet<bigint>, limitMs: number): boolean {
    this.patrol();
    const { state, bytes } = this.work({ tag: 'pass', mapped, isStill: false }, limitMs, false);
    if (state !== 'settled' || bytes > 0) return false;
    this.commit(null);
    return true;
  }

  setOpened(inodes: ReadonlySet<bigint>): void {
    this.#suspects.opened = new Set(
      [...inodes].flatMap((inode) => this.#index.nodeWith(`${inode}`)?.id ?? []),
    );
  }

  /** Called once the holder has stored an instant. */
  settle(): void {
    this.#former.remove();
  }

  suspectAll(): void {
    this.#suspects.addAll();
  }

  read(offset: number): Uint8Array {
    return this.#spool.read(offset);
  }

  /** Ends the batch. An empty one has no token. */
  commit(token: string | null): void {
    if (token !== null) this.#index.setFact('token', token);
    // The last round from a bad disk keeps its index in memory. If that is lost, the holder sends its own.
    if (takesWrites(this.#paths.index)) this.#index.commit();
    this.#clear();
  }

  close(): void {
    SourceFiles.#open.delete(this);
    if (SourceFiles.#open.size === 0) clearInterval(SourceFiles.#timer);
    this.#release();
  }

  #run(job: Job): Generator<void, boolean | void> {
    this.#scanner ??= new Scanner(this.#paths.folder, this.#index, this.#suspects, (change, data = []) => {
      for (const piece of encodeChange(change, data)) this.#spool.append(piece);
      this.#changes += 1;
      if (change.tag === 'create') this.#newNodes += 1;
    });
    if (job.tag === 'forget') return this.#scanner.forget();
    // A file may have been written through an old mapping, and unmapped since.
    const mapped = new Set([...this.#mapped, ...job.mapped]);
    this.#mapped = job.mapped;
    return this.#scanner.pass(mapped, job.isStill, this.#former);
  }

  #isFull(): boolean {
    return this.#spool.bytes >= BATCH_BYTES || this.#changes >= BATCH_CHANGES;
  }

  #clear(): void {
    this.#spool.clear(this.#job !== null);
    this.#changes = 0;
    this.#newNodes = 0;
  }

  #release(): void {
    this.#job?.return();
    this.#job = null;
    this.#scanner = null;
    this.#clear();
    this.#former[Symbol.dispose]();
    this.#suspects[Symbol.dispose]();
    this.#index[Symbol.dispose]();
  }
}

function takesWrites(index: string): boolean {
  const { bavail, bsize } = statfsSync(index);
  // SQLite holds no lock on its log that closing it would release.
  const tryLog = (): void => closeSync(openSync(join(index, 'index.db-wal'), 'a'));
  return bavail * bsize >= COMMIT_ROOM_BYTES && unless(['EROFS'], tryLog) !== null;
}
