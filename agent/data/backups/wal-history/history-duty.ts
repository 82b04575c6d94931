import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { backOffMs, type BackOff } from '../../../../src/back-off.ts';
import { serverVolume } from '../../../../src/lib/databases/servers.ts';
import { explain } from '../../../../src/errors.ts';
import { chooseKeeper } from '../../../../src/data/wal-history/choose-keeper.ts';
import type { AppId } from '../../../../src/ids.ts';
import { BACKUP_ERROR_LENGTH_MAX } from '../../../../src/ledger/backups/backup-bodies.ts';
import type { RewritableTarget } from '../../../../src/ledger/backups/backup-types.ts';
import { isSamePlace } from '../../../../src/ledger/backups/describe-backup.ts';
import { keepsHistory } from '../../../../src/ledger/wal-history/history-duties.ts';
import {
  NO_HISTORY,
  type History,
  type HistoryReport,
  type HistoryStore,
} from '../../../../src/ledger/wal-history/history-types.ts';
import { dynosByApp } from '../../../../src/lib/reports/dynos-by-app.ts';
import { type HistoryParts, openPrimary, storeKey } from './history-parts.ts';
import type { Stores } from './stores.ts';
import { isExposed, mayReplace } from '../../../../src/ledger/thefts/exposed.ts';
import { BY_KITH } from '../../../lib/by-kith.ts';
import { isSpared } from '../../../../src/ledger/backups/spared-targets.ts';

const ROUND_MS = 60_000;
/** A follower has no slot, so a failover must find little WAL that is not copied yet. */
const BUSY_ROUND_MS = 5_000;
const RETRY: BackOff = { firstMs: 2_000, maxMs: ROUND_MS };
/** About half a minute, which is longer than a restart or a failover. */
const FAILURES_TOLD = 5;
/** A round that fails after this long is reported at once. */
const HUNG_MS = 5 * 60_000;
/** A move costs a base backup, so it waits out a reboot, or a switch there and back. */
const MOVE_AFTER_MS = 10 * 60_000;

/** Chooses the store of one server's history, starts its rounds, and records failures. */
export class HistoryDuty {
  readonly #parts: HistoryParts;
  readonly #stores: Stores;
  readonly #server: AppId;
  readonly #signal: AbortSignal;
  #failures = 0;
  #size = { mib: 0, at: -Infinity };
  #wellPlacedAt = performance.now();

  constructor(parts: HistoryParts, stores: Stores, server: AppId, signal: AbortSignal) {
    this.#parts = parts;
    this.#stores = stores;
    this.#server = server;
    this.#signal = signal;
  }

  async run(): Promise<void> {
    const { localPeer } = this.#parts;
    const situation = (): unknown => {
      const { isOn, target, days, budgetMiB } = this.#history();
      // A new follower lacks older WAL, which must be copied before that follower leads.
      const replicas = localPeer
        .peers()
        .flatMap(({ facts }) => (facts && dynosByApp(facts).get(this.#server)) ?? [])
        .map(({ replica }) => replica?.state);
      const primary = openPrimary(this.#parts, this.#server)?.dyno;
      return [isOn, target, days, budgetMiB, replicas, primary, mayReplace(localPeer.view())];
    };
    while (!this.#signal.aborted) {
      const before = situation();
      const withinMs = await (keepsHistory(localPeer.view(), this.#server) ? this.#keep() : this.#end());
      await localPeer.when(() => !isDeepStrictEqual(situation(), before), { withinMs, signal: this.#signal });
    }
  }

  /** @returns the time until the next round */
  async #keep(): Promise<number> {
    const server = this.#server;
    // A server that is down writes nothing, and has its own finding.
    if (openPrimary(this.#parts, server) === null) return ROUND_MS;
    await this.#measure();
    await this.#place();
    const [store, ...former] = this.#history().stores;
    if (store === undefined) return BUSY_ROUND_MS;
    const startedAt = performance.now();
    try {
      const { problem, isBusy } = await this.#stores.ask('round', { server, store: store.id });
      this.#failures = 0;
      await this.#report({ problem });
      await this.#retire('retire', former);
      return isBusy ? BUSY_ROUND_MS : ROUND_MS;
    } catch (err) {
      this.#signal.throwIfAborted();
      const hasHung = performance.now() - startedAt > HUNG_MS;
      this.#failures = Math.max(this.#failures + 1, hasHung ? FAILURES_TOLD : 0);
      if (this.#failures <= FAILURES_TOLD)
        this.#parts.log.warn({ app: server, err }, 'failed to extend history');
      // Only once, because the text may differ each time.
      if (this.#failures === FAILURES_TOLD)
        await this.#report({ problem: explain(err).slice(0, BACKUP_ERROR_LENGTH_MAX) });
      return backOffMs(RETRY, this.#failures, Math.random());
    }
  }

  /** The slot goes first, because the duty ends with the last store. */
  async #end(): Promise<number> {
    const { engine, localPeer } = this.#parts;
    if (!localPeer.view().apps.get(this.#server)?.destroyed) {
      if (openPrimary(this.#parts, this.#server) === null) return ROUND_MS;
      await engine.connect(this.#server, this.#signal, (source) => source.release());
    }
    await this.#report({ problem: null });
    await this.#retire('delete', this.#history().stores);
    return ROUND_MS;
  }

  /** The round reports a server that does not answer. */
  async #measure(): Promise<void> {
    if (performance.now() - this.#size.at < MOVE_AFTER_MS) return;
    const mib = await this.#parts.engine
      .connect(this.#server, this.#signal, (source) => source.sizeMiB())
      .catch(() => null);
    if (mib !== null) this.#size = { mib, at: performance.now() };
  }

  /** Puts the store that should receive new WAL first. */
  async #place(): Promise<void> {
    const { localPeer } = this.#parts;
    const history = this.#history();
    const app = localPeer.view().apps.get(this.#server);
    const volume = app && serverVolume(app);
    const keeper = volume && chooseKeeper(history, volume, localPeer.peers(), this.#size.mib);
    if (keeper == null) return;
    const [present] = history.stores;
    const isAsWished = ({ target }: HistoryStore): boolean =>
      history.target === null ? target.type === 'peer' : isSamePlace(target, history.target);
    const isFit = (store: HistoryStore): boolean => isAsWished(store) && !this.#needsNewKey(store);
    const mayStay = present !== undefined && isFit(present) && !this.#isOrphan(present);
    if (mayStay && present.keeper !== keeper && performance.now() - this.#wellPlacedAt < MOVE_AFTER_MS)
      return;
    this.#wellPlacedAt = performance.now();
    const target: RewritableTarget = history.target ?? { type: 'peer', peer: keeper };
    const known = history.stores.find((store) => store.keeper === keeper && isFit(store));
    const id = known?.id ?? randomBytes(8).toString('hex');
    const key =
      known?.key ??
      (target.type === 'peer' ? null : storeKey(this.#parts, localPeer.view(), this.#server, id));
    if (known !== present) this.#failures = 0;
    // Former stores in the same bucket need its new S3 key too.
    const former = history.stores
      .filter((store) => store !== known)
      .map((store) => (target.type === 's3' && isAsWished(store) ? { ...store, target } : store));
    await this.#report({ stores: [{ id, keeper, target, key }, ...former] });
  }

  #needsNewKey({ key }: HistoryStore): boolean {
    const view = this.#parts.localPeer.view();
    return key !== null && mayReplace(view) && isExposed(view, key);
  }

  async #retire(verb: 'retire' | 'delete', stores: readonly HistoryStore[]): Promise<void> {
    for (const store of stores) {
      // A store that is unreachable gets its turn in a later round.
      const isGone = await this.#isGone(verb, store).catch(() => false);
      if (isGone) await this.#report({ stores: this.#history().stores.filter(({ id }) => id !== store.id) });
    }
  }

  async #isGone(verb: 'retire' | 'delete', store: HistoryStore): Promise<boolean> {
    const name = { server: this.#server, store: store.id };
    if (!this.#isOrphan(store)) return this.#stores.ask(verb, name);
    const { target } = store;
    if (verb === 'delete' || (target.type !== 's3' && this.#isOrphan({ keeper: target.peer }))) return true;
    if (isSpared(this.#parts.localPeer.view(), target)) return false;
    // This cluster may be a restored copy of one that still uses the files, so they are only read.
    const { spans } = await this.#stores.ask('list', name);
    return spans.every(({ to }) => to < this.#stores.expiryTime() - this.#history().days * 24 * 3_600_000);
  }

  #isOrphan({ keeper }: Pick<HistoryStore, 'keeper'>): boolean {
    return this.#parts.localPeer.view().members.get(keeper)?.state === 'removed';
  }

  async #report(change: Partial<HistoryReport>): Promise<void> {
    const { stores, problem } = this.#history();
    const report = { stores, problem, ...change };
    // Cloning makes a Buffer equal to a Uint8Array with the same bytes.
    if (
      this.#signal.aborted ||
      isDeepStrictEqual(structuredClone(report), structuredClone({ stores, problem }))
    )
      return;
    await this.#parts.localPeer.command({ type: 'history.report', app: this.#server, report }, BY_KITH);
  }

  #history(): History {
    return this.#parts.localPeer.view().histories.get(this.#server) ?? NO_HISTORY;
  }
}
