import { closeSync, openSync, statfsSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { unless } from '../../../lib/files/system-calls.ts';
import { type Change, checked, encodeChange, ROOT } from './changes.ts';
import { FewFiles } from './few-files.ts';
import { FileIndex } from './file-index.ts';
import { Scanner } from './scanner.ts';
import { Spool } from './spool.ts';
import { Suspects, WHY } from './suspects.ts';
import { Inspector } from '../verification/inspector.ts';
import type { Replies, Request } from '../verification/requests.ts';
import { WriterSide } from '../verification/writer-side.ts';
import { FormerIndex } from '../verification/former-index.ts';
import { isPresent } from '../../../lib/files/is-present.ts';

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

/** `unsure` asks for the mapped files, and `working` for more time. After `changed`, `work` must finish the pass. */
export type Look = 'same' | 'changed' | 'unsure' | 'working';

/** These bound the memory on both sides, and the work that an interruption wastes. */
const BATCH_BYTES = 16 * 1024 ** 2;
const BATCH_CHANGES = 20_000;
/** The kernel queues 16,384 events by default. */
const DRAIN_MS = 500;
/** An overflow costs a walk of the tree. Up to this size that is cheap, so an idle volume leaves its events to its looks. */
const CHEAP_WALK_NODES = 10_000;
const IDLE_AFTER_MS = 60_000;
/** Stamps alone wait this long for the next batch's commit. Losing them only means that files are read again. */
const STAMPS_WAIT_MS = 30_000;
const COMMIT_ROOM_BYTES = 2 * 1024 ** 2;
const PATROL_EVERY_MS = 3_600_000;
const PATROL_FOLDERS_MAX = 50;
const PATROL_NAMES = 2000;

/** The writer's side of one volume in a feed. Its committed index describes the batches that the holder has stored. */
export class SourceFiles {
  /** Those whose events cannot wait for the next look. They share one timer. */
  static readonly #drained = new Set<SourceFiles>();
  static #timer: NodeJS.Timeout | undefined;
  readonly #paths: SourcePaths;
  readonly #former: FormerIndex;
  readonly #spool: Spool;
  #index: FileIndex;
  #suspects: Suspects;
  #scanner: Scanner | null = null;
  #job: Generator<void, boolean | void> | null = null;
  #mapped: ReadonlySet<bigint> = new Set();
  #few: FewFiles | null = null;
  #isSmall: boolean | null = null;
  #storedAt = -Infinity;
  #mayHaveStamps = false;
  #changes = 0;
  #newNodes = 0;
  #unpatrolled: number[] = [];
  #patrolledAt = performance.now();

  constructor(paths: SourcePaths) {
    if (!isPresent(paths.index)) unless(['ENOENT'], () => renameSync(paths.taken, paths.index));
    this.#paths = paths;
    this.#former = new FormerIndex(paths.index);
    this.#spool = new Spool(paths.index);
    this.#index = new FileIndex(paths.index, { commitsOften: true });
    this.#suspects = new Suspects(this.#index, true);
    this.#drainOften(true);
  }

  token(): string {
    return this.#index.fact('token');
  }

  heldBytes(): number {
    return this.#index.bytesBetween(ROOT, Number.MAX_SAFE_INTEGER);
  }

  /** Empties the index, for `learn` to fill it with the holder's. */
  reset(key: string): void {
    const [isBlank, hasOtherKey] = [this.#index.lastId() === ROOT, this.#index.fact('key') !== key];
    this.#release();
    this.#former.keep(isBlank, hasOtherKey);
    rmSync(this.#paths.index, { recursive: true, force: true });
    this.#index = new FileIndex(this.#paths.index, { commitsOften: true });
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
    this.#drainOften(true);
    this.#mayHaveStamps = true;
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

  /** A whole round's work if nothing has changed. The first call of each look comes without `mapped`. */
  look(mapped: ReadonlySet<bigint> | null, limitMs: number): Look {
    if (this.#job === null && mapped === null) {
      this.patrol();
      this.#few ??= new FewFiles(this.#paths.folder, this.#index);
      if (!this.#suspects.isEmpty() || !this.#few.haveRested()) return 'unsure';
    }
    if (this.#job !== null || mapped !== null || this.#mapped.size > 0 || this.#suspects.isPolling) {
      const pass: Job = { tag: 'pass', mapped: mapped ?? this.#mapped, isStill: false };
      const { state, bytes } = this.work(this.#job === null ? pass : null, limitMs, false);
      if (state === 'unsettled' || bytes > 0) return 'changed';
      if (state === 'working') return state;
    }
    const now = performance.now();
    if (this.#mayHaveStamps && now - this.#storedAt >= STAMPS_WAIT_MS) this.commit(null);
    if (now - this.#suspects.heardAt >= IDLE_AFTER_MS) {
      this.#isSmall ??= this.#index.firstIds(CHEAP_WALK_NODES).length < CHEAP_WALK_NODES;
      this.#drainOften(!this.#isSmall);
    }
    return 'same';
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
    if (token !== null) {
      this.#index.setFact('token', token);
      this.#storedAt = performance.now();
    }
    this.#mayHaveStamps = false;
    // The last round from a bad disk keeps its index in memory. If that is lost, the holder sends its own.
    if (takesWrites(this.#paths.index)) this.#index.commit();
    this.#clear();
  }

  close(): void {
    this.#drainOften(false);
    this.#release();
  }

  #drainOften(isOn: boolean): void {
    const drained = SourceFiles.#drained;
    if (isOn) {
      drained.add(this);
      SourceFiles.#timer ??= setInterval(
        () => drained.forEach((each) => each.#suspects.drain()),
        DRAIN_MS,
      ).unref();
    } else if (drained.delete(this) && drained.size === 0) {
      clearInterval(SourceFiles.#timer);
      SourceFiles.#timer = undefined;
    }
  }

  #run(job: Job): Generator<void, boolean | void> {
    this.#scanner ??= new Scanner(this.#paths.folder, this.#index, this.#suspects, (change, data = []) => {
      for (const piece of encodeChange(change, data)) this.#spool.append(piece);
      this.#changes += 1;
      this.#few = this.#isSmall = null;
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
    this.#scanner = this.#few = this.#isSmall = null;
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
