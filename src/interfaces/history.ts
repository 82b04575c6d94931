import type { Period, Span, WalHead } from '../data/wal-history/span-types.ts';
import type { AddonId, AppId, PeerId } from '../ids.ts';
import type { Addon } from '../ledger/addons/addon-types.ts';
import type { BackupTarget } from '../ledger/backups/backup-types.ts';

type Chunks = AsyncIterable<Uint8Array>;

/** One connection to a primary, so that all answers come from the same server. */
export interface WalSource {
  head(): Promise<WalHead>;
  /** The size of one database, or of all. */
  sizeMiB(addon?: AddonId): Promise<number>;
  /** Makes the server keep its WAL, up to a limit. It may delete what precedes `position`. */
  keep(position: number): Promise<void>;
  /** Undoes `keep`. */
  release(): Promise<void>;
  /** Null if the server has deleted the WAL before `end`. */
  fingerprint(head: WalHead, end: number): Promise<string | null>;
  wal(head: WalHead, start: number, end: number): Chunks;
  /** A tar archive without WAL. */
  base(): Chunks;
}

export type Replay = {
  readonly server: AppId;
  readonly addon: AddonId;
  readonly span: Span;
  /** By the keeper's clock. */
  readonly at: number;
  /** The span's base backup, then its WAL to at least that time. */
  readonly input: Chunks;
  /** Where the scratch server may run, best first. */
  readonly hosts: readonly PeerId[];
};

/** What a history needs from PostgreSQL. */
export interface HistoryEngine {
  connect<T>(server: AppId, signal: AbortSignal, work: (source: WalSource) => Promise<T>): Promise<T>;
  /** Dumps the add-on's database from a scratch server. */
  replay(replay: Replay, signal: AbortSignal): Chunks;
}

/** A span, with its period by the user's clock. */
export type FoundSpan = Period & { readonly store: string; readonly span: Span };

export type Survey = {
  readonly spans: readonly FoundSpan[];
  /** Why some stores could not be read. */
  readonly faults: readonly string[];
};

export type Rollback = {
  readonly server: AppId;
  readonly from: Addon;
  readonly into: Addon;
  readonly found: FoundSpan;
  /** By the user's clock. */
  readonly at: number;
};

/** The base backups and WAL of PostgreSQL servers. Works on any peer. */
export interface Histories {
  /** Checks what a history needs from a target beyond `Backups.prepare`. */
  check(target: BackupTarget): Promise<void>;
  /**
   * @param aheadMs how far the user's clock is ahead of this peer's
   * @param wanted first copies the newest WAL if the history ends before this time
   */
  survey(server: AppId, aheadMs: number, wanted?: number): Promise<Survey>;
  /** Replaces the contents of `into` in one transaction. Resolves with this peer's time just before that. */
  rollBack(rollback: Rollback, signal: AbortSignal): Promise<number>;
}
