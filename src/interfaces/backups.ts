import type { StoredBackup } from '../backups/recovery-sources.ts';
import type { AddonId, OpId, PeerId } from '../ids.ts';
import type { Addon } from '../ledger/addons/addon-types.ts';
import type { BackupSchedule, BackupTarget } from '../ledger/backups/backup-types.ts';
import type { VolumeRef } from './volumes.ts';

export type VolumeRecovery = VolumeRef & {
  readonly peer: PeerId;
  /** The backup to use. Null for the newest one that is reachable. */
  readonly backup: string | null;
  /** In an unfinished recovery, the one database that gets `backup`. */
  readonly into?: AddonId | undefined;
  /** The host that the user has given up. */
  readonly replaces?: PeerId | undefined;
};

/** A scheduled backup in progress. */
export type RunningBackup = {
  readonly schedule: string;
  /** The peer that makes it. */
  readonly peer: PeerId;
  /** When it started, in wall ms. */
  readonly at: number;
  readonly doneBytes: number;
  /** Null while unknown, and for archives. */
  readonly totalBytes: number | null;
};

/** The names that a schedule's secrets are sealed under. */
export const BACKUP_SECRETS = { passphrase: 'backup passphrase', s3: 'backup s3 secret' } as const;

/** Makes and restores backups, on any peer. Methods that resolve with strings return notes for the user. */
export interface Backups {
  /** Checks that the target accepts files, and marks a directory as the right one. */
  prepare(target: BackupTarget): Promise<{ readonly isVersioned: boolean }>;
  /** Why a schedule cannot start to use restic, as a sentence. */
  whyNoRestic(schedule: BackupSchedule): Promise<string | null>;
  /** Starts to delete what unfinished runs left in a repository that its schedule no longer uses. */
  release(schedule: BackupSchedule): void;
  /** Leaves out peers that do not answer in time. */
  running(): Promise<readonly RunningBackup[]>;
  /** Resolves with whether a backup of the schedule was running. */
  cancel(schedule: string): Promise<boolean>;
  /** Runs a schedule now. Resolves with the op that records the outcome, even if the backup failed. */
  run(schedule: string): Promise<OpId>;
  /** The file as it is stored. The stream fails at its end if the checksum differs. */
  read(backup: StoredBackup): AsyncIterable<Uint8Array>;
  destroy(backup: StoredBackup): Promise<void>;
  restoreDatabase(backup: StoredBackup, addon: Addon, resets: boolean): Promise<void>;
  restoreVolume(backup: StoredBackup, volume: VolumeRef): Promise<void>;
  /** Recreates a volume whose host is dead from a backup. */
  recover(recovery: VolumeRecovery): Promise<readonly string[]>;
  /** A sealed backup of the cluster. Throws if some data is unreachable, unless `isPartial` is set. */
  backUpCluster(passphrase: string, isPartial: boolean): AsyncIterable<Uint8Array>;
  /** Replaces this peer's empty cluster with the one in the file, and restarts the agent. */
  restoreCluster(file: AsyncIterable<Uint8Array>, passphrase: string): Promise<readonly string[]>;
}
