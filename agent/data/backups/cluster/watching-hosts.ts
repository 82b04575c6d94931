import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import type { AppVolume } from '../../../../src/data/backups/obstacles.ts';
import type { PeerId } from '../../../../src/ids.ts';
import { snapshotShape } from '../../../../src/ledger/backups/backup-bodies.ts';
import type { Snapshot } from '../../../../src/ledger/backups/backup-types.ts';
import { writerOf } from '../../../../src/ledger/volumes/holders.ts';
import { askBackupPeer, type WatchOrder } from '../backup-service.ts';
import { BACKUP_MS, type BackupParts } from '../parts.ts';

export const RENEW_MS = 60_000;

export type WatchHere = (order: WatchOrder) => Promise<readonly Snapshot[]>;
type Backup = Pick<WatchOrder, 'schedule' | 'repository'>;

/** Has the writers of volumes keep the files that exist only between two readings. No failure here fails the backup. */
export class WatchingHosts implements AsyncDisposable {
  readonly #parts: BackupParts;
  readonly #backup: Backup;
  readonly #here: WatchHere;
  readonly #hosts = new Map<PeerId, Pick<WatchOrder, 'id' | 'volumes'>>();
  readonly #renewal = setInterval(() => void this.#tellAll('renew'), RENEW_MS);

  constructor(parts: BackupParts, backup: Backup, here: WatchHere) {
    this.#parts = parts;
    this.#backup = backup;
    this.#here = here;
  }

  /** Call it before a reading. It forgets the files so far, because that reading has them. */
  async start(all: readonly AppVolume[]): Promise<void> {
    await this.#tellAll('end');
    this.#hosts.clear();
    for (const [peer, own] of Map.groupBy(all, ({ volume }) => writerOf(volume))) {
      const volumes = own.map(({ app, volume }) => ({ app: app.id, volume: volume.id }));
      this.#hosts.set(peer, { id: randomUUID(), volumes });
    }
    await this.step('before');
  }

  /** Only `save` returns snapshots. The caller must remove them unless a backup comes to name them. */
  async step(step: WatchOrder['step']): Promise<readonly Snapshot[]> {
    const answers = [...this.#hosts.keys()].map(async (peer) => {
      try {
        return await this.#ask(peer, step);
      } catch (err) {
        this.#parts.log.warn({ peer, err }, 'the backup may lack short-lived files');
        await Promise.allSettled([this.#ask(peer, 'end')]);
        this.#hosts.delete(peer);
        return [];
      }
    });
    return (await Promise.all(answers)).flat();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#renewal);
    await this.#tellAll('end');
    this.#hosts.clear();
  }

  /** A host that hears nothing ends its watch by itself. */
  async #tellAll(step: 'renew' | 'end'): Promise<void> {
    await Promise.allSettled(this.#hosts.keys().map((peer) => this.#ask(peer, step)));
  }

  async #ask(peer: PeerId, step: WatchOrder['step']): Promise<readonly Snapshot[]> {
    const watch = this.#hosts.get(peer);
    if (watch === undefined) return [];
    const order = { do: 'watch', ...this.#backup, ...watch, step } as const;
    if (peer === this.#parts.localPeer.self) return await this.#here(order);
    const withinMs = step === 'before' || step === 'save' ? BACKUP_MS : RENEW_MS;
    return await askBackupPeer(this.#parts, peer, order, z.array(snapshotShape), withinMs);
  }
}
