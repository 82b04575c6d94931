/*
 * The history of a PostgreSQL server is a list of spans, each a base backup and the WAL after it.
 *
 * 1. A duty chooses a store and asks its keeper for a round each minute (history-duty.ts). The ledger names only the stores.
 * 2. The keeper copies the WAL that is new, from the current primary (store-keeper.ts). A span follows a failover onto the
 *    next timeline. If the WAL does not continue the span (src/data/wal-history/wal.ts), a new base backup begins another.
 * 3. A rollback replays one span in a one-off dyno, dumps one database there, and loads that dump like any other.
 *
 * Three clocks take part. Commits have the server's time, spans the keeper's, and requests the user's.
 */
import { buffer } from 'node:stream/consumers';
import { mustFindApp } from '../../../../src/api/app.ts';
import { mustFindVolume } from '../../../../src/api/data/volume.ts';
import { SERVER_VOLUME } from '../../../../src/lib/databases/servers.ts';
import { explain, PlatformError } from '../../../../src/errors.ts';
import { mustFitLoad, scratchHosts, scratchMiB } from '../../../../src/data/wal-history/rollback-room.ts';
import { SKEW_MS_MIN, skewOf } from '../../../../src/clock-skew.ts';
import { OWN_DUMP } from '../../../../src/interfaces/addon-provider.ts';
import type { AppId } from '../../../../src/ids.ts';
import type { FoundSpan, Histories, Rollback, Survey } from '../../../../src/interfaces/history.ts';
import type { BackupTarget } from '../../../../src/ledger/backups/backup-types.ts';
import type { Duty } from '../../../../src/ledger/duty.ts';
import { keepsHistory, serverOfDuty } from '../../../../src/ledger/wal-history/history-duties.ts';
import { pause } from '../../../lib/waiting/pause.ts';
import { storageOf } from '../backup-files.ts';
import { backupDeadline } from '../parts.ts';
import { spool } from '../temporary-blob.ts';
import { HistoryDuty } from './history-duty.ts';
import type { HistoryParts } from './history-parts.ts';
import { Stores } from './stores.ts';

export class AgentHistories implements Histories {
  readonly #parts: HistoryParts;
  readonly #stores: Stores;

  constructor(parts: HistoryParts) {
    this.#parts = parts;
    this.#stores = new Stores(parts);
  }

  serve(): void {
    this.#stores.serve();
  }

  work(duty: Duty, signal: AbortSignal): Promise<void> {
    return new HistoryDuty(this.#parts, this.#stores, serverOfDuty(duty), signal).run();
  }

  /** A new store must be able to tell that it has no catalogue yet. */
  async check(target: BackupTarget): Promise<void> {
    const bucket = target.type === 's3' ? storageOf(this.#parts, target) : null;
    if (bucket === null) return;
    await buffer(bucket.read('kith-history-absent')).catch((cause: unknown) => {
      if (!(cause instanceof PlatformError)) throw cause;
      if (cause.code === 'not_found') return;
      throw new PlatformError(cause.code, `Cannot look for a missing file in the bucket: ${cause.message}`, {
        hint: 'A history also needs the right s3:ListBucket',
        cause,
      });
    });
  }

  async survey(server: AppId, aheadMs: number, wanted?: number): Promise<Survey> {
    const view = this.#parts.localPeer.view();
    const stores = keepsHistory(view, server) ? (view.histories.get(server)?.stores ?? []) : [];
    const faults = new Set<string>();
    const note = (error: unknown): readonly FoundSpan[] => {
      faults.add(explain(error));
      return [];
    };
    const lists = stores.map(async ({ id: store, keeper }): Promise<readonly FoundSpan[]> => {
      const found = await this.#list(server, store, aheadMs);
      const last = found.at(-1);
      if (wanted === undefined || last?.span.ending !== null || last.to >= wanted) return found;
      if (view.members.get(keeper)?.state === 'removed') return found;
      // The server's clock may be slightly behind, and its last commits not flushed yet.
      await pause(Math.max(0, wanted + SKEW_MS_MIN - aheadMs - Date.now()), this.#parts.closing);
      await this.#stores.ask('catch-up', { server, store }).catch(note);
      return this.#list(server, store, aheadMs);
    });
    return { spans: (await Promise.all(lists.map((list) => list.catch(note)))).flat(), faults: [...faults] };
  }

  async rollBack({ server, from, into, found, at: userAt }: Rollback, cancel: AbortSignal): Promise<number> {
    const parts = this.#parts;
    const signal = AbortSignal.any([cancel, backupDeadline(parts)]);
    const { store, span } = found;
    const at = userAt + span.from - found.from;
    const volume = mustFindVolume(mustFindApp(parts.localPeer.view(), server), SERVER_VOLUME.name);
    // The earlier size is not known. A mistake may have inflated the present one, which the span's size limits.
    const presentMiB = await parts.engine.connect(server, signal, (source) => source.sizeMiB(from.id));
    const peers = parts.localPeer.peers();
    mustFitLoad(volume, peers, Math.min(presentMiB, scratchMiB(span)));
    const hosts = scratchHosts(volume, peers, scratchMiB(span));
    const input = this.#stores.read({ server, store }, span.serial, at, signal);
    await using dump = await spool(
      parts,
      parts.engine.replay({ server, addon: from.id, span, at, input, hosts }, signal),
    );
    mustFitLoad(volume, peers, Math.ceil(dump.bytes / 1024 ** 2));
    // A server whose volume was replaced may lack the database.
    if (presentMiB === 0) await parts.addons.revive(into, signal);
    const loadAt = Date.now();
    await parts.addons.restore(into, dump.read(), signal, OWN_DUMP);
    return loadAt;
  }

  async #list(server: AppId, store: string, aheadMs: number): Promise<readonly FoundSpan[]> {
    const askedAt = Date.now() + aheadMs;
    const { spans, now } = await this.#stores.ask('list', { server, store });
    const skewMs = skewOf({ serverAt: now, askedAt, answeredAt: Date.now() + aheadMs });
    return spans.map((span) => ({ store, span, from: span.from - skewMs, to: span.to - skewMs }));
  }
}
