import type { AppId, PeerId } from '../../ids.ts';
import type { RewritableTarget } from '../backups/backup-types.ts';
import type { Sealed } from '../values.ts';

/** A user's wish for the base backups and WAL of a PostgreSQL server. */
export type HistoryWish = {
  readonly isOn: boolean;
  /** Null lets Kith choose a host. */
  readonly target: RewritableTarget | null;
  readonly days: number;
  /** Null lets Kith derive it from the disk. */
  readonly budgetMiB: number | null;
};

export const DEFAULT_HISTORY: HistoryWish = { isOn: true, target: null, days: 7, budgetMiB: null };

/** The files of one history in one place. Only `keeper` writes them, so they need no lock. */
export type HistoryStore = {
  /** Random, and part of each file's name. */
  readonly id: string;
  readonly keeper: PeerId;
  readonly target: RewritableTarget;
  /** Seals the files. Null in a host's data directory. */
  readonly key: Sealed | null;
};

/** Changes only when the history moves, fails or works again. Each store lists its own contents. */
export type HistoryReport = {
  /** The first receives new WAL. The others stay until their contents expire. */
  readonly stores: readonly HistoryStore[];
  readonly problem: string | null;
};

export type History = HistoryWish & HistoryReport;

export const NO_HISTORY: History = { ...DEFAULT_HISTORY, isOn: false, stores: [], problem: null };

export type HistoryBody =
  | { readonly kind: 'history.set'; readonly server: AppId; readonly wish: HistoryWish }
  | { readonly kind: 'history.report'; readonly server: AppId; readonly report: HistoryReport };

export type HistoryCommand =
  | { readonly type: 'history.set'; readonly app: AppId; readonly wish: HistoryWish }
  | { readonly type: 'history.report'; readonly app: AppId; readonly report: HistoryReport };
