import type { InnerMount } from '../folders/folder-types.ts';
import type { AppId, BlobId, OpId, PeerId, VolumeId } from '../../ids.ts';
import type { Sealed } from '../values.ts';
import type { Proof, ProofStanding, ProofSubject } from './proof-types.ts';

/** What a schedule backs up. A volume goes by its name, so that a schedule also covers its replacement. */
export type BackupSubject = { readonly type: 'cluster' } | ProofSubject;

export type BackupTarget = RewritableTarget | { readonly type: 'site'; readonly name: string };

/** A target whose files can be replaced, which a rollback history needs. */
export type RewritableTarget =
  | { readonly type: 'peer'; readonly peer: PeerId }
  | { readonly type: 'directory'; readonly peer: PeerId; readonly path: string }
  | {
      readonly type: 's3';
      readonly url: string;
      readonly region: string;
      readonly keyId: string;
      readonly secret: Sealed;
    };

export type BackupSchedule = {
  /** Derived from the subject and the target's location. */
  readonly id: string;
  readonly subject: BackupSubject;
  readonly target: BackupTarget;
  readonly cron: string;
  readonly zone: string;
  readonly keep: number;
  /** Null if the backups are not sealed. */
  readonly passphrase: Sealed | null;
  /** The name of its restic repository in the target. Absent if it writes archives. */
  readonly repository?: string | undefined;
  /** The volumes that backups of the cluster leave out. */
  readonly without?: readonly { readonly app: AppId; readonly name: string }[] | undefined;
  /** An ended schedule stays in the view, because its backups can still be restored. */
  readonly isEnded: boolean;
  /** The cluster's policy may change it. Absent once a user has made or ended it. */
  readonly isInherited?: true;
  /** It only holds the snapshots of restore points: see point-schedules.ts. */
  readonly isForPoints?: true;
  /** Its app has ended, so it is in the view only while it has runs. */
  readonly isRetired?: true;
  /** The first backup waits until then, in wall ms. */
  readonly firstAt?: number;
};

/** An archive, or a restic snapshot. For a snapshot, `name` is the repository, `sha256` its id and `bytes` the size of its files. */
export type BackupFile = {
  /** The name in the target's directory or bucket. Null for a blob on the peer that made the backup. */
  readonly name: string | null;
  readonly sha256: BlobId;
  readonly bytes: number;
  /** The number of volumes and blobs that a backup of the cluster lacks. */
  readonly gaps?: number | undefined;
  /** The volumes of running servers, which have the state of `afterMs` after the run's start. */
  readonly online?: readonly { readonly volume: string; readonly afterMs: number }[] | undefined;
  /** The ids of the volumes that a backup of the cluster left out on request. */
  readonly without?: readonly string[] | undefined;
  /** Set if the bucket keeps deleted files. */
  readonly isVersioned?: boolean | undefined;
  /** Set for a snapshot, which has the volume's files in `/FOLDER`, as they were at `treeAt`. */
  readonly restic?:
    | {
        readonly folder: string;
        /** The files are in `/FOLDER.tar` instead. */
        readonly isTar?: boolean | undefined;

        readonly sentBytes: number;
        readonly treeAt?: number | undefined;
        readonly unsettled?: UnsettledFiles | undefined;
      }
    | undefined;
  /** Set for an archive of the cluster whose data is in a restic repository. `bytes` includes that data. */
  readonly snapshots?: Snapshots | undefined;
  /** An archive of the cluster without this has the key of the peer that made it. */
  readonly hasStandIn?: boolean | undefined;
  /** A restore found this archive, so only its seal vouches for it, and `sha256` is that of its name. */
  readonly isFound?: boolean | undefined;
  readonly passphrase: Sealed | null;
};

/** Files that changed while a backup read them. In a host folder, those that it could not read. `paths` has the first few. */
export type UnsettledFiles = { readonly count: number; readonly paths: readonly string[] };

/** One part of a backup of the cluster. */
export type Snapshot = {
  readonly id: BlobId;
  /** Null for the blobs. */
  readonly volume: VolumeId | null;
  /** The peer that read the files. */
  readonly peer: PeerId;
  /** In wall ms of the peer that made the backup, so that all its parts use one clock. */
  readonly at: number;
  readonly bytes: number;
  readonly restic: NonNullable<BackupFile['restic']>;
};

/** See agent/data/backups/cluster/ledger-pieces.ts. */
export type LedgerSnapshot = Snapshot & {
  readonly salt: string;
  readonly sha256: string;
  /** When the pieces with this salt were last read back, or first written. */
  readonly intactAt: number;
};

/** A host folder in a backup of the cluster. Its `volume` is null. */
export type FolderSnapshot = Snapshot & {
  readonly name: string;
  /** The op that had turned the folder's backups on. Only snapshots with the same one are compared by size. */
  readonly choice: string;
  /** What the target is on, compared with the folder. Set if the target is a directory on the folder's host. */
  readonly medium?: Medium | undefined;
  /** The number of files and folders that it lacks because they could not be read. Each lost mount counts as one. */
  readonly unread?: number | undefined;
  /** It has so little of the previous one that a disk may have been missing. */
  readonly isShrunk?: boolean | undefined;
  /** The mounts inside the folder whose files it has. Absent before format 24, which did not look for any. */
  readonly mounts?: readonly InnerMount[] | undefined;
  /** The mounts that an earlier snapshot had, or that /etc/fstab lists, and that it lacks. */
  readonly lostMounts?: readonly InnerMount[] | undefined;
};

/** `list` has the newest first. */
export type Snapshots = {
  readonly repository: string;
  readonly list: readonly Snapshot[];
  /** Only the files that came and went between a volume's two readings. Never a whole volume. */
  readonly between?: readonly Snapshot[] | undefined;
  /** Absent if the archive holds the ledger. */
  readonly ledger?: LedgerSnapshot | undefined;
  readonly folders?: readonly FolderSnapshot[] | undefined;
};

/**
 * What a directory is on, compared with its host's data. `mount` is another file system whose disks Kith cannot see,
 * such as a virtual machine's shared folder.
 */
export const MEDIA = ['share', 'disk', 'mount', 'same-disk', 'memory'] as const;
export type Medium = (typeof MEDIA)[number];

/** One attempt at a backup. With both a file and an error, the file is incomplete or did not reach the target. */
export type BackupOutcome = {
  readonly schedule: string;
  /** Counts a schedule's runs, so that retention depends on no clock. */
  readonly serial: number;
  /** Attempts since the backup became due, without those that a known obstacle hindered. */
  readonly attempts: number;
  readonly peer: PeerId;
  /** When the run started, in wall ms. */
  readonly at: number;
  /** The number of the restore point that it was made for. Such a run does not count towards `keep`. */
  readonly point?: number | undefined;
  /** The policy made it of a review app. Any other backup outlasts its app. */
  readonly endsWithApp?: true;
  /** Set if the target is a directory on the peer that made the backup. */
  readonly medium?: Medium;
  readonly file: BackupFile | null;
  readonly error: string | null;
};

/** What a place lacks of a backup. `away` is a directory without its marker, such as a bare mount point. */
export const ABSENCES = ['away', 'file', 'repository', 'snapshot'] as const;
export type Absence = (typeof ABSENCES)[number];
export type MissingRun = { readonly id: OpId; readonly why: Absence };

export type BackupRun = BackupOutcome & {
  readonly id: OpId;
  /** Set only in the view, while the backup is not in its place. */
  readonly missing?: Absence;
};

/** The result of reading a schedule's repository back. */
export type BackupCheck = {
  readonly schedule: string;
  readonly repository: string;
  /** Wall ms. */
  readonly at: number;
  /** Counts the checks that passed, and selects the part that the next one reads. */
  readonly passed: number;
  readonly error: string | null;
};

export type BackupsView = {
  /** The latest check of each schedule. */
  readonly checks: ReadonlyMap<string, BackupCheck>;
  /** By `proofKey`. Absent before the first test restore. */
  readonly proofs?: ReadonlyMap<string, ProofStanding>;
  /** See spared-targets.ts. Absent if there are none. */
  readonly spared?: ReadonlySet<string>;
  readonly schedules: ReadonlyMap<string, BackupSchedule>;
  /** Highest serial first. */
  readonly runs: readonly BackupRun[];
};

export type BackupBody =
  | { readonly kind: 'backup.schedule'; readonly schedule: BackupSchedule }
  | { readonly kind: 'backup.run'; readonly outcome: BackupOutcome }
  /** restic's schedules and snapshots. */
  | { readonly kind: 'restic.schedule'; readonly schedule: BackupSchedule }
  | { readonly kind: 'restic.run'; readonly outcome: BackupOutcome }
  | { readonly kind: 'restic.check'; readonly check: BackupCheck }
  | { readonly kind: 'backup.proof'; readonly proof: Proof }
  /** A proof whose subject is the cluster. */
  | { readonly kind: 'backup.cluster-proof'; readonly proof: Proof }
  /** Replaces the set of targets in which nothing expires, each named by its `placeId`. */
  | { readonly kind: 'backup.spare'; readonly places: readonly string[] }
  /** Replaces the list of backups that are missing from the place with this `placeId`. */
  | { readonly kind: 'backup.missing'; readonly place: string; readonly runs: readonly MissingRun[] }
  /** A schedule of either engine whose target is a backup site. */
  | { readonly kind: 'backup.site-schedule'; readonly schedule: BackupSchedule }
  /** Removes the runs that are its parents. */
  | { readonly kind: 'backup.forget' };

export type BackupCommand =
  | { readonly type: 'backup.schedule'; readonly schedule: BackupSchedule; readonly isByPolicy?: true }
  /** `serial` gives a deleted backup that comes back its former place. */
  | { readonly type: 'backup.run'; readonly outcome: Omit<BackupOutcome, 'serial'>; readonly serial?: number }
  | { readonly type: 'restic.check'; readonly check: BackupCheck }
  | { readonly type: 'backup.proof'; readonly proof: Proof }
  /** If on, spares the outside targets that the cluster has now. */
  | { readonly type: 'backup.spare'; readonly isOn: boolean }
  | { readonly type: 'backup.missing'; readonly place: string; readonly runs: readonly MissingRun[] }
  | { readonly type: 'backup.forget'; readonly run: OpId };
