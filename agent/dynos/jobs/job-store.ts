import { z } from 'zod';
import type { JobId } from '../../../src/ids.ts';
import type { Store } from '../../../src/interfaces/store.ts';
import type { JobRecord } from '../../../src/dynos/jobs/jobs-state.ts';
import { jobId } from '../../../src/ledger/jobs/job-bodies.ts';
import { recordShape } from './job-services.ts';

const INDEX = 'jobs';

type Records = Pick<Store, 'append' | 'getRecord'>;

/** Keeps each job's ballot and runs in the store, as `jobs/ID/ballot` and `jobs/ID/runs`. */
export class JobStore {
  readonly #store: Records;
  readonly #ids = new Set<JobId>();
  /** A change stays here until it is written, so that a vote cannot leak out after a failed write. */
  readonly #unwritten = new Map<string, unknown>();

  constructor(store: Records) {
    this.#store = store;
  }

  /** Reads the records of the given jobs, and discards those of removed jobs. */
  async load(existing: readonly JobId[]): Promise<ReadonlyMap<JobId, JobRecord>> {
    const records = new Map<JobId, JobRecord>();
    for (const id of z
      .array(jobId)
      .catch([])
      .parse(await this.#store.getRecord(INDEX))) {
      const [ballot, runs] = await Promise.all(
        ['ballot', 'runs'].map((part) => this.#store.getRecord(`${INDEX}/${id}/${part}`)),
      );
      const record = recordShape.catch({ ballot: null, runs: [] }).parse({ ballot, runs });
      const exists = existing.includes(id);
      if (!exists && record.runs.length > 0) this.#unwritten.set(`${INDEX}/${id}/runs`, []);
      // A vote always stays: after a disk fault, the job's op may only be missing for a while.
      if (!exists && record.ballot === null) continue;
      records.set(id, exists ? record : { ...record, runs: [] });
      this.#ids.add(id);
    }
    return records;
  }

  change(id: JobId, changes: Partial<JobRecord>): void {
    if (!this.#ids.has(id)) this.#unwritten.set(INDEX, [...this.#ids.add(id)]);
    for (const [part, value] of Object.entries(changes)) this.#unwritten.set(`${INDEX}/${id}/${part}`, value);
  }

  /** Resolves when all changes so far are durable. */
  async flush(): Promise<void> {
    const batch = [...this.#unwritten];
    if (batch.length === 0) return;
    await this.#store.append([], Object.fromEntries(batch));
    for (const [key, value] of batch) if (this.#unwritten.get(key) === value) this.#unwritten.delete(key);
  }
}
