import type { AddonId } from '../../ids.ts';

/** A backup's short id, and its time in wall ms. */
export type UsedBackup = { readonly id: string; readonly at: number };

/** The id of a dump that is made from the rollback history. */
export const FROM_HISTORY = 'history';

/** One database of a recovered server. Its logins stay closed until its data is complete. */
export type DatabaseRecovery = {
  readonly addon: AddonId;
  /** Null if the server's files have the newest data. */
  readonly dump: UsedBackup | null;
  /** `loaded` is recorded before the logins open, so that no repeat loads the dump over an app's writes. */
  readonly stage: 'waiting' | 'loaded' | 'open';
};

/** What a database server needs after its volume was recovered. */
export type RecoveryPlan = {
  /** Null if the server starts empty. */
  readonly files: UsedBackup | null;
  readonly databases: readonly DatabaseRecovery[];
};

/** `locked`: the logins that came with the files are closed, so the server's port may open. */
export type RecoveryProgress = 'locked' | DatabaseRecovery;

export type Recovery = RecoveryPlan & { readonly isLocked: boolean };

/** A run, and the checksum of its archive or the id of one of its snapshots. */
export type AwaitedBackup = { readonly run: string; readonly file: string };

/** What a restored cluster has yet to fetch for a volume. The first backup has the files, and the others add deleted ones. */
export type Awaited = { readonly bytes: number; readonly backups: readonly AwaitedBackup[] };
