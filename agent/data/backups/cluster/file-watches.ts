import { addAbortListener } from 'node:events';
import { PlatformError } from '../../../../src/errors.ts';
import type { FileWatch } from '../../../../src/interfaces/still-trees.ts';
import type { Snapshot } from '../../../../src/ledger/backups/backup-types.ts';
import type { WatchOrder } from '../backup-service.ts';
import type { BackupParts } from '../parts.ts';
import type { Repository } from '../restic/repository-files.ts';
import type { BackupJob, RunningBackups } from '../running-backups.ts';
import { snapshotHere } from './snapshot-cluster.ts';
import { RENEW_MS } from './watching-hosts.ts';

/** Ends the watch of a backup whose host has died. */
const EXPIRY_MS = 5 * RENEW_MS;

type Entry = {
  readonly watch: FileWatch;
  readonly job: BackupJob;
  readonly expiry: NodeJS.Timeout;
  readonly owned: AsyncDisposableStack;
};

/** A writer's side of watching-hosts.ts. */
export class FileWatches {
  readonly #parts: BackupParts;
  readonly #running: RunningBackups;
  readonly #entries = new Map<string, Entry>();

  constructor(parts: BackupParts, running: RunningBackups) {
    this.#parts = parts;
    this.#running = running;
  }

  /** Only the step `save` returns snapshots. */
  async answer(order: WatchOrder, repository: Repository): Promise<readonly Snapshot[]> {
    const { id, step } = order;
    if (step === 'end') return await this.#end(id).then(() => []);
    const entry = this.#entries.get(id) ?? (step === 'before' ? await this.#start(order) : undefined);
    if (entry === undefined)
      throw new PlatformError('unavailable', 'The host no longer watches for new files');
    entry.expiry.refresh();
    if (step === 'save') return await this.#save(entry, repository);
    if (step !== 'renew') await entry.watch.enter(step);
    return [];
  }

  async #start({ id, schedule, volumes }: WatchOrder): Promise<Entry> {
    await using owned = new AsyncDisposableStack();
    const job = owned.use(this.#running.start(schedule));
    const ended = new AbortController();
    const signal = AbortSignal.any([job.signal, ended.signal]);
    const watch = owned.use(await this.#parts.stillTrees.watch(volumes, signal));
    owned.defer(() => ended.abort());
    owned.use(addAbortListener(job.signal, () => void this.#end(id)));
    const expiry = owned.use(setTimeout(() => void this.#end(id), EXPIRY_MS));
    const entry = { watch, job: { ...job, signal }, expiry, owned: owned.move() };
    this.#entries.set(id, entry);
    return entry;
  }

  async #save({ watch, job }: Entry, repository: Repository): Promise<readonly Snapshot[]> {
    const { folders, gap } = await watch.save();
    if (gap !== null) this.#parts.log.warn({ reason: gap }, 'the backup may lack short-lived files');
    const made: Snapshot[] = [];
    // The backup is already listed as running.
    const unlisted = { ...job, report: (): void => undefined };
    for (const [volume, folder] of folders) {
      try {
        made.push({ ...(await snapshotHere(this.#parts, repository, folder, null, unlisted)), volume });
      } catch (err) {
        this.#parts.log.warn({ volume, err }, 'the backup may lack short-lived files');
      }
    }
    return made;
  }

  async #end(id: string): Promise<void> {
    const entry = this.#entries.get(id);
    this.#entries.delete(id);
    try {
      await entry?.owned.disposeAsync();
    } catch (err) {
      this.#parts.log.warn({ err }, 'failed to remove the copies of short-lived files');
    }
  }
}
