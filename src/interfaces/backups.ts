import type { StoredBackup } from '../ledger/backups/stored-backups.ts';
import type { AddonId, OpId, PeerId, BlobId, VolumeId } from '../ids.ts';
import type { Addon } from '../ledger/addons/addon-types.ts';
import type { BackupSchedule, BackupTarget } from '../ledger/backups/backup-types.ts';
import type { VolumeRef } from './volumes.ts';
import type { Load } from './addon-provider.ts';
import type { DumpCopy, FollowingCopy, SavedCopy } from '../ledger/backups/copy-types.ts';
import type { UndeletionResource } from '../api/data/backup.ts';
import type { Proof } from '../ledger/backups/proof-types.ts';
import type { FolderBackups } from './folder-backups.ts';

export type VolumeRecovery = VolumeRef & {
  /** The new host. Null lets Kith choose. */
  readonly peer: PeerId | null;
  /** The backup to use. Null for the newest one that is reachable. */
  readonly backup: string | null;
  /** In an unfinished recovery, the one database that gets `backup`. */
  readonly into?: AddonId | undefined;
  /** The host that the user has given up. */
  readonly replaces?: PeerId | undefined;
};

export type ClusterRestore = {
  /** Cancels the restore, unless it is already switching ledgers. */
  readonly signal?: AbortSignal;
  readonly passphrase: string;
  /** The client's name for what it restores. A request with the same one is a repeat. */
  readonly source: string | null;
  /** The archive's name in the target. Null for the newest data. */
  readonly name: string | null;
  /** Null lets Kith look for the original cluster. */
  readonly isRehearsal: boolean | null;
  readonly isPartial: boolean;
} & (
  | { readonly file: AsyncIterable<Uint8Array>; readonly target: BackupTarget | null }
  | { readonly file: null; readonly target: BackupTarget }
);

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
  /** In a backup of the cluster, the volume or host folder to which the figures apply. */
  readonly part?: string | undefined;
  readonly secondsLeft?: number | null | undefined;
};

/** Data that can be read as a file. An upload is a blob on `peer`. */
export type DataSource =
  | SavedCopy
  | DumpCopy
  | (FollowingCopy & { readonly kind: 'live' })
  | { readonly kind: 'upload'; readonly blob: BlobId; readonly peer: PeerId | null };

export type CopyPart = {
  /** One volume of a backup of the cluster. */
  readonly volume: VolumeId | null;
  /** One file or folder, relative to the volume's root. */
  readonly path: string | null;
  /** A whole dump then comes as it was before it was sealed. */
  readonly isUnsealed?: true;
  /** Called before the first byte if `path` comes as a `.tar.zst`, because it is not a single regular file. */
  readonly onPacking: () => void;
};

/** The names that a schedule's secrets are sealed under. */
export const BACKUP_SECRETS = { passphrase: 'backup passphrase', s3: 'backup s3 secret' } as const;

/** Makes and restores backups, on any peer. Methods that resolve with strings return notes for the user. */
export interface Backups {
  /** Records which backups are missing from their places. A slow place answers after this has returned. */
  lookForMissing(): Promise<void>;
  readonly folders: FolderBackups;
  /** Corrects the region of a bucket whose server names another. It changes nothing in the target. */
  withRegion<Target extends BackupTarget>(target: Target): Promise<Target>;
  /** Checks that the target accepts files, and marks a directory as the right one. */
  prepare(target: BackupTarget): Promise<{ readonly isVersioned: boolean }>;
  /** Rejects a prepared target in which the restore of a cluster could not find its backups. */
  mustBeListable(target: BackupTarget): Promise<void>;
  /** Why a schedule cannot start to use restic, as a sentence. */
  whyNoRestic(schedule: BackupSchedule): Promise<string | null>;
  /** Whether this host has restored its cluster without leave to skip what it cannot read. */
  hasRestoredFully(): Promise<boolean>;
  /** Starts to delete what unfinished runs left in a repository that its schedule no longer uses. */
  release(schedule: BackupSchedule): void;
  /** Leaves out peers that do not answer in time. */
  running(): Promise<readonly RunningBackup[]>;
  /** Resolves with whether a backup of the schedule was running. */
  cancel(schedule: string): Promise<boolean>;
  /** Runs a schedule now. Resolves with the op that records the outcome, even if the backup failed. */
  run(schedule: string, point?: number): Promise<OpId>;
  /** Tests a restore of the schedule's newest backup now, and records the results. */
  prove(schedule: BackupSchedule): Promise<readonly Proof[]>;
  /**
   * A whole copy as it is stored, or as the archive that its schedule would write without restic. A part is never sealed.
   * The stream fails at its end if the checksum differs.
   */
  read(source: DataSource, part: CopyPart): AsyncIterable<Uint8Array>;
  /** Throws unless the target has this restic snapshot now. */
  mustHaveSnapshot(backup: StoredBackup, signal: AbortSignal): Promise<void>;
  destroy(backup: StoredBackup): Promise<void>;
  /** Brings back what a backup site still keeps of deleted backups. */
  undelete(site: string): Promise<UndeletionResource>;
  /** @returns what was left out */
  restoreDatabase(copy: SavedCopy | DumpCopy, addon: Addon, load: Load): Promise<readonly string[]>;
  /** Replaces all files, or only `path`. */
  restoreVolume(source: DataSource, volume: VolumeRef, path: string | null): Promise<void>;
  /** Recreates a volume whose host is dead from its newest copy. */
  recover(recovery: VolumeRecovery): Promise<readonly string[]>;
  /** The same, but only from a follower or a mirror. Null if it would need a backup. */
  promote(volume: VolumeRef, silent: PeerId): Promise<readonly string[] | null>;
  /** A sealed backup of the cluster. Throws if some data is unreachable, unless `isPartial` is set. */
  backUpCluster(passphrase: string, isPartial: boolean): AsyncIterable<Uint8Array>;
  /** Replaces this peer's empty cluster with the one in a backup, and restarts the agent. */
  restoreCluster(restore: ClusterRestore): Promise<readonly string[]>;
  /** What the restore of a cluster is doing. Null if none is running. */
  restoreStep(): string | null;
  /** Waits until all data is loaded. Null unless this host has restored its cluster from that source. */
  finishRestore(source: string, isPartial?: boolean): Promise<readonly string[] | null>;
}
