/* A restore point takes a restic snapshot of a volume where it can, because that costs only the changes. */
import type { OpId, PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { backupRunsOf } from '../../ledger/backups/backup-duties.ts';
import type { BackupSchedule } from '../../ledger/backups/backup-types.ts';
import { storedBackups, type StoredBackup } from '../../ledger/backups/stored-backups.ts';
import type { View } from '../../ledger/view.ts';

/** Whether the schedule has made a good backup for the job with this number. */
export function isPrepared(view: View, { id }: BackupSchedule, number: number): boolean {
  return backupRunsOf(view, id).some(({ point, error }) => point === number && error === null);
}

export function findSnapshot(view: View, id: OpId | undefined): StoredBackup | undefined {
  return id === undefined ? undefined : storedBackups(view).find(({ run }) => run.id === id);
}

/** @param host null for a bucket or a backup site */
export function mayReach(peers: readonly PeerStatus[], host: PeerId | null): boolean {
  return host === null || peers.some(({ peer, verdict }) => peer === host && verdict === 'alive');
}
