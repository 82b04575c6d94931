import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { allVolumes } from '../../../src/backups/obstacles.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { ClusterRestore } from '../../../src/interfaces/backups.ts';
import { writerOf } from '../../../src/ledger/volumes/holders.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';
import type { BackupParts } from '../parts.ts';
import { untilReady } from '../recover-volume.ts';
import type { Recoveries } from '../recoveries.ts';
import { watchOriginal } from './original-cluster.ts';
import { restoreCluster } from './restore-cluster.ts';
import { readRestoreRecord, writeRestoreRecord } from './restore-record.ts';

type Notes = Promise<readonly string[]>;

/** A restore outlives its client and the agent, so a repeated request waits for the same result. */
export class ClusterRestores {
  readonly #parts: BackupParts;
  readonly #recoveries: Recoveries;
  readonly #finishing = new Semaphore(1);
  #running: { readonly source: string | null; readonly notes: Notes } | null = null;

  constructor(parts: BackupParts, recoveries: Recoveries) {
    this.#parts = parts;
    this.#recoveries = recoveries;
  }

  async begin(asked: ClusterRestore): Notes {
    const { source, file } = asked;
    for (let running = this.#running; running !== null; running = this.#running) {
      const notes = await running.notes.catch(() => null);
      if (notes === null) continue;
      if (source === null || source !== running.source)
        throw new PlatformError('conflict', 'Cannot restore: this peer has just restored another backup');
      if (file !== null) await finished(Readable.from(file).resume());
      return notes;
    }
    const notes = restoreCluster(this.#parts, asked).catch((error: unknown) => {
      this.#running = null;
      throw error;
    });
    this.#running = { source, notes };
    return notes;
  }

  /** Call at the agent's start. */
  async resume(): Promise<void> {
    const record = await readRestoreRecord(this.#parts);
    if (record !== null) await Promise.all([watchOriginal(this.#parts, record), this.finish(record.source)]);
  }

  /** Null unless this host has restored its cluster from that source. */
  finish(source: string | null): Promise<readonly string[] | null> {
    const parts = this.#parts;
    return this.#finishing.run(parts.closing, async () => {
      const record = await readRestoreRecord(parts);
      if (record === null || record.source !== source) return null;
      if (record.isFinished) return record.notes;
      const loaded: string[] = [];
      for (const owned of allVolumes(parts.localPeer.view())) {
        const ref = { app: owned.app.id, volume: owned.volume.id };
        if (writerOf(owned.volume) !== parts.localPeer.self) continue;
        if (owned.volume.recovery === undefined) await untilReady(parts, owned);
        else loaded.push(...(await this.#recoveries.recoverHere({ ...ref, backup: null })));
      }
      const notes = [...new Set(record.notes.toSpliced(2, 0, ...loaded))];
      await writeRestoreRecord(parts, { ...record, notes, isFinished: true });
      return notes;
    });
  }
}
