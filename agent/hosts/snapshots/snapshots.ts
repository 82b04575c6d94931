/*
 * Loads the ledger from its snapshot plus the ops behind it, and keeps the snapshot close to the running ledger.
 *
 * The store is the truth. Its record `snapshot` names the folder to trust, and the store clears that record if it finds
 * damage or an older agent has used it. Any doubt about a snapshot is settled by folding all ops into a new one.
 */
import { readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import type { Logger } from 'pino';
import { moveDurably } from '../../../outside/replace.ts';
import type { OpId } from '../../../src/ids.ts';
import type { Store } from '../../../src/interfaces/store.ts';
import { applyOps, emptyFold } from '../../../src/ledger/fold.ts';
import { emptyLedger, withStoredOps, type Ledger } from '../../../src/ledger/ledger.ts';
import type { StoredOp } from '../../../src/ledger/op.ts';
import { SnapshotDamage } from '../../../src/ledger/snapshots/records.ts';
import { foldVersion } from './fold-version.ts';
import { holdsHeads, opsBehind, scanMemberOps, type OnProgress } from './stored-ops.ts';
import { StoredSnapshot } from './stored-snapshot.ts';

/** A running agent saves often, which keeps its pauses and its next start short. */
export const SAVE_EVERY_OPS = 100;
const REBUILD_SAVE_EVERY_OPS = 4_000;
/** Read with the code. An agent that reopens itself still runs that code, even if the files have been replaced. */
const FOLD_VERSION = foldVersion();

type Batch = readonly StoredOp[];

export type SnapshotParts = {
  readonly dir: string;
  readonly store: Store;
  readonly shunned: ReadonlyMap<OpId, string>;
  /** Calls `apply` with all ops, in one or more parts, and watches for crashes. */
  readonly guard: (ops: Batch, apply: (ops: Batch) => void) => Promise<void>;
  readonly stopping: AbortSignal;
  readonly log: Logger;
  readonly version?: string;
};

export class Snapshots implements AsyncDisposable {
  readonly #parts: SnapshotParts;
  readonly #version: string;
  #current: StoredSnapshot;

  constructor(parts: SnapshotParts) {
    this.#parts = parts;
    this.#version = [parts.version ?? FOLD_VERSION, ...[...parts.shunned.keys()].sort()].join();
    this.#current = new StoredSnapshot(parts.dir, this.#version);
  }

  /** The snapshot under the ledger that `load` returned. */
  get current(): StoredSnapshot {
    return this.#current;
  }

  /** Returns the ledger of all stored ops. Ledgers from earlier calls become unusable. */
  async load(onProgress?: OnProgress): Promise<Ledger> {
    const { store, stopping, log } = this.#parts;
    await this.#moveStrayFile();
    const name = await store.getRecord('snapshot');
    const names = await readdir(this.#parts.dir).catch((): string[] => []);
    if (typeof name === 'string' && names.includes(name)) {
      try {
        return await this.#resume(name, onProgress);
      } catch (err) {
        stopping.throwIfAborted();
        log.warn({ err }, "cannot use the ledger's snapshot, rebuilding it");
      }
    }
    const empty = await this.#emptyLedger(onProgress);
    await this.#use(new StoredSnapshot(this.#parts.dir, this.#version));
    // Named first, so that an interrupted rebuild continues where it stopped.
    await store.putRecord('snapshot', this.#current.name);
    return this.#catchUp(this.#current, empty, stopping, onProgress);
  }

  /** Folds all ops into a second snapshot, which the next start uses. */
  async rebuild(signal: AbortSignal): Promise<void> {
    await using next = new StoredSnapshot(this.#parts.dir, this.#version);
    await this.#catchUp(next, await this.#emptyLedger(), signal);
    await this.#parts.store.putRecord('snapshot', next.name);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#current[Symbol.asyncDispose]();
  }

  /** A file in the folder's place would make every save fail. It is not ours to delete. */
  async #moveStrayFile(): Promise<void> {
    const { dir, log } = this.#parts;
    const found = await stat(dir).catch(() => null);
    if (found === null || found.isDirectory()) return;
    const to = `${dir}.stray-${Date.now()}`;
    log.warn({ to }, 'moving a file out of the way of the snapshots folder');
    await moveDurably(dir, to).catch((err: unknown) => log.error({ err }, 'failed to move the file'));
  }

  async #resume(name: string, onProgress?: OnProgress): Promise<Ledger> {
    const { dir, store, stopping } = this.#parts;
    await this.#use(new StoredSnapshot(dir, this.#version, name));
    const saved = await this.#current.load();
    if (!(await holdsHeads(store, saved.logs))) throw new Error('The snapshot has ops that the store lacks');
    return this.#catchUp(this.#current, saved, stopping, onProgress);
  }

  async #emptyLedger(onProgress?: OnProgress): Promise<Ledger> {
    const { store, shunned, guard, log } = this.#parts;
    let fold = emptyFold(shunned);
    await guard(await scanMemberOps(store, log, onProgress), (ops) => void (fold = applyOps(fold, ops)));
    return emptyLedger(shunned, fold.membership);
  }

  /** Deletes all other snapshots. */
  async #use(snapshot: StoredSnapshot): Promise<void> {
    const { dir } = this.#parts;
    await this.#current[Symbol.asyncDispose]();
    this.#current = snapshot;
    for (const name of await readdir(dir).catch(() => []))
      if (name !== snapshot.name)
        await rm(join(dir, name), { recursive: true, force: true }).catch((err: unknown) =>
          this.#parts.log.warn({ name, err }, 'failed to remove an old snapshot'),
        );
  }

  async #catchUp(
    snapshot: StoredSnapshot,
    from: Ledger,
    signal: AbortSignal,
    onProgress?: OnProgress,
  ): Promise<Ledger> {
    const { store, guard, log } = this.#parts;
    let ledger = from;
    const apply = (ops: Batch): void => void (ledger = withStoredOps(ledger, ops, Date.now()));
    const saveAfter = async (ops: number): Promise<void> => {
      if (!snapshot.lacks(ledger, ops)) return;
      signal.throwIfAborted();
      log.info({ ops: ledger.fold.view.known }, 'folding the ledger');
      await snapshot
        .save(() => ledger)
        .catch((err: unknown) => {
          if (err instanceof SnapshotDamage) throw err;
          // A full disk must not prevent the start, because only a running agent frees space.
          log.error({ err }, "failed to save the ledger's snapshot");
        });
    };
    let applied = 0;
    using tuning = new DisposableStack();
    for await (const ops of opsBehind(store, from.logs, log)) {
      await guard(ops, apply);
      applied += ops.length;
      if (applied >= REBUILD_SAVE_EVERY_OPS)
        onProgress?.(`applied ${ledger.fold.view.known.toLocaleString('en')} ops`);
      if (!snapshot.lacks(ledger, REBUILD_SAVE_EVERY_OPS)) continue;
      tuneHeap(tuning);
      tuning.use(snapshot.packed.filterMisses());
      await snapshot.records.tune('fast');
      await saveAfter(REBUILD_SAVE_EVERY_OPS);
    }
    await saveAfter(SAVE_EVERY_OPS);
    await snapshot.records.tune('small');
    return ledger;
  }
}

/** Trades memory for fewer collections, then returns to the value in `cli/kith`. */
function tuneHeap(until: DisposableStack): void {
  setFlagsFromString('--heap-growing-percent=200');
  until.defer(() => setFlagsFromString('--heap-growing-percent=50'));
}
