import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import type { BackOff } from '../../../../src/back-off.ts';
import { allVolumes } from '../../../../src/data/backups/obstacles.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { ClusterRestore } from '../../../../src/interfaces/backups.ts';
import { writerOf } from '../../../../src/ledger/volumes/holders.ts';
import { UNTIL_STUCK } from '../../../lib/chores/chore-types.ts';
import type { Chores } from '../../../lib/chores/chores.ts';
import { serverUp } from '../finish-recovery.ts';
import type { BackupParts } from '../parts.ts';
import { untilReady } from '../recover-volume.ts';
import type { Recoveries } from '../recoveries.ts';
import { awaitedServers, awaitsStack, loadingStep } from './loading-step.ts';
import { originalWatch } from './original-cluster.ts';
import { type RestoreRecord, changeRestoreRecord, readRestoreRecord } from './restore-record.ts';
import { SiteClient } from '../sites/site-client.ts';
import { awaitedHere, fetchLateVolumes } from './late-volumes.ts';
import { describeFetched } from '../../../../src/api/data/running-restore.ts';
import { listSome } from '../../../../src/lib/text/list-some.ts';
import { withNewRepositories } from '../../../../src/data/backups/resumed-schedules.ts';
import { BY_KITH } from '../../../lib/by-kith.ts';

type Notes = Promise<readonly string[]>;

/** After a power cut, the target may boot later than this host. Each attempt may download a whole backup. */
const RETRY: BackOff = { firstMs: 30_000, maxMs: 24 * 3_600_000 };
/** An import on an SD card takes longer than a server may take to start. */
const STACK_MS = 30 * 60_000;
const WORK = { kind: 'restore', key: 'cluster' } as const;

/** A restore outlives its client and the agent, so a repeated request waits for the same result. */
export class ClusterRestores {
  readonly #parts: BackupParts;
  readonly #recoveries: Recoveries;
  #step: string | null = null;
  #isLoaded = false;
  #loading: Notes | null = null;
  #running: { readonly source: string | null; readonly notes: Notes } | null = null;

  constructor(parts: BackupParts, recoveries: Recoveries) {
    this.#parts = parts;
    this.#recoveries = recoveries;
  }

  async begin(asked: ClusterRestore): Notes {
    const { source, file, signal } = asked;
    for (let running = this.#running; running !== null; running = this.#running) {
      const notes = await running.notes.catch(() => null);
      if (notes === null) continue;
      if (source === null || source !== running.source)
        throw new PlatformError('conflict', 'Cannot restore: this host has just restored another backup');
      if (file !== null) await finished(Readable.from(file).resume());
      return notes;
    }
    const parts =
      signal === undefined
        ? this.#parts
        : { ...this.#parts, closing: AbortSignal.any([this.#parts.closing, signal]) };
    const notes = import('./restore-cluster.ts')
      .then(({ restoreCluster }) => restoreCluster(parts, asked, (step) => (this.#step = step)))
      .catch((error: unknown) => {
        this.#running = null;
        throw error;
      });
    this.#running = { source, notes };
    return notes;
  }

  step(): string | null {
    const { localPeer } = this.#parts;
    if (this.#loading === null && this.#running === null) return null;
    const [fetched] = this.#parts.volumes.restores.running().filter(({ backup }) => backup !== null);
    const progress = fetched && describeFetched(fetched.doneBytes, fetched.totalBytes, fetched.secondsLeft);
    if (this.#loading === null) return progress === undefined ? this.#step : `${this.#step}, ${progress}`;
    const awaited = awaitedHere(this.#parts);
    const current = awaited.find(({ volume }) => volume.id === fetched?.volume);
    if (current === undefined) return loadingStep(localPeer.view(), localPeer.peers(), localPeer.self);
    const waiting = listSome([...new Set(awaited.map(({ app }) => app.name))]);
    return `fetching "${current.volume.name}" of "${current.app.name}", ${progress} (not started yet: ${waiting})`;
  }

  /** Call at the agent's start. */
  resume(chores: Chores): void {
    const run = async (): Promise<void> => {
      const record = await readRestoreRecord(this.#parts);
      if (record === null) return;
      chores.keep(originalWatch(this.#parts, record));
      chores.keep({
        name: 'finish a restore',
        work: WORK,
        retry: RETRY,
        withinMs: UNTIL_STUCK,
        run: () => this.finish(record.source),
      });
      // An app that was destroyed while it waited may return from the trash.
      chores.keep({
        name: 'finish the restore of an app',
        work: WORK,
        retry: RETRY,
        withinMs: UNTIL_STUCK,
        isDue: () => this.#isLoaded && awaitedHere(this.#parts).length > 0,
        run: () => this.finish(record.source),
      });
    };
    chores.keep({ name: 'read the record of a restore', run });
  }

  /** Null unless this host has restored its cluster from that source. */
  async finish(source: string | null, isPartial = false): Promise<readonly string[] | null> {
    const record = await readRestoreRecord(this.#parts);
    if (record === null || record.source !== source) return null;
    if (isPartial) await changeRestoreRecord(this.#parts, () => ({ isPartial }));
    if (isPartial || record.isPartial === true) {
      const { localPeer } = this.#parts;
      for (const schedule of withNewRepositories(localPeer.view(), record.repositories ?? [], record.at))
        await localPeer.command({ type: 'backup.schedule', schedule }, BY_KITH);
    }
    this.#loading ??= this.#load().finally(() => (this.#loading = null));
    try {
      const notes = await this.#loading;
      this.#isLoaded = true;
      this.#parts.setbacks.succeeded(WORK);
      const { localPeer } = this.#parts;
      const own = localPeer.peers().find(({ peer }) => peer === localPeer.self);
      const { outboundNotes } = await import('../../../../src/api/hosts/outbound-notes.ts');
      const { closedPortNotes } = await import('../../../../src/api/routing/closed-port-notes.ts');
      return [
        ...notes,
        ...closedPortNotes(localPeer.view(), localPeer.peers()),
        ...outboundNotes(localPeer.view(), own?.facts?.runtime),
      ];
    } catch (error) {
      if (this.#parts.closing.aborted)
        throw new PlatformError('restarting', 'The agent is restarting, and will then continue the restore', {
          hint: 'Repeat the command to wait for the result',
          cause: error,
        });
      this.#parts.setbacks.failed(WORK, error, true);
      throw error;
    }
  }

  async #load(): Notes {
    const parts = this.#parts;
    // Another attempt may have ended since the caller read the record.
    const record = await readRestoreRecord(parts);
    if (record === null) return [];
    if (record.isFinished && awaitedHere(parts).length === 0) return record.notes;
    const note = (...texts: readonly string[]): Promise<void> =>
      changeRestoreRecord(parts, ({ notes }) => ({ notes: [...new Set(notes.toSpliced(2, 0, ...texts))] }));
    const isPartial = async (): Promise<boolean> => (await readRestoreRecord(parts))?.isPartial === true;
    // Small apps need their databases long before the last volume.
    const results = await Promise.allSettled([
      fetchLateVolumes(parts, { isPartial, note }),
      record.isFinished ? null : this.#loadDatabases(record).then((loaded) => note(...loaded)),
    ]);
    for (const result of results) if (result.status === 'rejected') throw result.reason;
    await changeRestoreRecord(parts, () => ({ isFinished: true }));
    return (await readRestoreRecord(parts))?.notes ?? [];
  }

  async #loadDatabases(record: RestoreRecord): Notes {
    const parts = this.#parts;
    const { localPeer, closing } = parts;
    const hasStack = (): boolean => !awaitsStack(localPeer.view(), localPeer.peers(), localPeer.self);
    if (!hasStack() && !(await localPeer.when(hasStack, { withinMs: STACK_MS, signal: closing })))
      throw new PlatformError('unavailable', 'Cannot finish the restore: Docker has not imported the stack', {
        hint: 'See `kith doctor`, then repeat the restore',
      });
    const loaded: string[] = [];
    for (const owned of allVolumes(parts.localPeer.view())) {
      const ref = { app: owned.app.id, volume: owned.volume.id };
      if (writerOf(owned.volume) !== parts.localPeer.self || owned.volume.awaited !== undefined) continue;
      if (owned.volume.recovery === undefined) await untilReady(parts, owned);
      else {
        // The agent's restart has cut the link.
        if (record.site !== undefined) await new SiteClient(parts, record.site, parts.closing).untilBack();
        loaded.push(...(await this.#recoveries.recoverHere({ ...ref, backup: null })));
      }
    }
    for (const { id, name } of awaitedServers(parts.localPeer.view(), parts.localPeer.self))
      if (!(await serverUp(parts, id)))
        throw new PlatformError(
          'unavailable',
          `The data is restored, but the server "${name}" did not start`,
          {
            hint: `See \`kith logs -a ${name}\`, then repeat the restore. To do without the server, first run \`kith ps:scale server=0 -a ${name}\``,
          },
        );
    return loaded;
  }
}
