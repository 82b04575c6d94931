import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import type { Ledger } from '../../../src/ledger/ledger.ts';
import { LedgerSnapshot } from '../../../src/ledger/snapshots/snapshot.ts';
import { inSlices } from './in-slices.ts';
import { PackedRecords } from './packed-records.ts';
import { SnapshotRecords } from './snapshot-records.ts';

/** One folder under `snapshots/`. Each rebuild gets a new one. */
export class StoredSnapshot implements AsyncDisposable {
  readonly name: string;
  readonly records: SnapshotRecords;
  readonly packed: PackedRecords;
  readonly #snapshot: LedgerSnapshot;
  #savedOps = 0;

  constructor(parent: string, version: string, name: string = randomUUID()) {
    this.name = name;
    this.records = new SnapshotRecords(join(parent, name));
    this.packed = new PackedRecords(this.records, name);
    this.#snapshot = new LedgerSnapshot(this.packed, version);
  }

  /** Throws if the snapshot is unusable. */
  async load(): Promise<Ledger> {
    await this.records.open();
    const ledger = this.#snapshot.load();
    if (ledger === null) throw new Error('Another version of Kith wrote the snapshot');
    this.#savedOps = ledger.fold.view.known;
    return ledger;
  }

  /** Each save rewrites all ops that wait, so saves become rarer if there are many. */
  lacks({ fold }: Ledger, ops: number): boolean {
    const waiting = fold.graph.incomplete.size + fold.standing.held.size;
    return fold.view.known - this.#savedOps >= Math.max(ops, waiting);
  }

  /**
   * Saves a ledger that may change meanwhile. Only one save may run at a time.
   * @param stored resolves once the store has all ops of the current ledger
   */
  async save(current: () => Ledger, stored?: () => Promise<void>): Promise<void> {
    this.#savedOps = current().fold.view.known;
    await inSlices(current().fold.state.apps.keys(), (app) => this.#snapshot.saveApp(current().fold, app));
    this.#snapshot.save(current());
    this.packed.flush();
    await stored?.();
    await this.records.commit();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.records[Symbol.asyncDispose]();
  }
}
