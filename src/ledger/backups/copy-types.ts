import type { AddonId, BlobId, PeerId, VolumeId } from '../../ids.ts';
import type { Addon } from '../addons/addon-types.ts';
import type { App } from '../apps/app-types.ts';
import type { RestorePoint } from '../restore-points/point-types.ts';
import type { Engine } from '../volumes/roles-types.ts';
import type { BackupSubject, BackupTarget } from './backup-types.ts';
import type { StoredBackup } from './stored-backups.ts';
import type { TrashedData } from '../../lib/reports/unkept-data.ts';

type Common = {
  /** As `kith backups` shows it. */
  readonly id: string;
  readonly subject: BackupSubject;
  readonly location: BackupTarget;
  /** The host that keeps it. Null for a bucket, and for the trash, which any peer may hold. */
  readonly peer: PeerId | null;
};

/** A copy of one past instant. `at` is that instant in wall ms. */
export type SavedCopy = { readonly at: number; readonly bytes: number } & (
  | (Common & {
      readonly kind: 'scheduled';
      readonly stored: StoredBackup;
      /** Set for a backup of the cluster that has gaps, or is older than the volume that was asked for. */
      readonly mayLack?: boolean;
    })
  /** Made by `volumes:backup --peer`. */
  | (Common & { readonly kind: 'manual'; readonly blob: BlobId; readonly volume: VolumeId })
  /** The dump of a destroyed add-on. */
  | (Omit<Common, 'location'> & { readonly kind: 'trash'; readonly blob: BlobId; readonly addon: Addon })
);

/** A copy that keeps up with a volume: its mirror, a server's follower, or a rollback history. */
export type FollowingCopy = Common & {
  readonly kind: 'live' | 'follower' | 'history';
  readonly volume: VolumeId;
  /** Its newest instant in wall ms. Null if that is unknown, or if the copy is incomplete. */
  readonly at: number | null;
};

/** The copies that count as protection. A recovery chooses among them. */
export type RecordedCopy = SavedCopy | FollowingCopy;

/** One database of a restore point, or the data that a restore has replaced. */
export type DumpCopy = Omit<Common, 'location'> & {
  readonly kind: 'dump';
  readonly at: number;
  readonly bytes: number;
  readonly blob: BlobId;
  readonly addon: Addon;
} & ({ readonly point: string } | { readonly point: null; readonly replaced: AddonId });

/** The copies of a volume, a database or the cluster that the ledger knows. */
export type DataCopy = RecordedCopy | DumpCopy;

export type PointCopy = {
  readonly kind: 'point';
  readonly id: string;
  readonly shares: readonly { readonly app: App; readonly point: RestorePoint }[];
};

/** A folder that a host has set aside. Only that host knows of it. */
export type DiskCopy = {
  readonly kind: 'disk';
  readonly id: string;
  readonly peer: PeerId;
  /** Relative to `volumes/` in the data directory. It tells the volume, the time and the cause. */
  readonly folder: string;
  readonly path: string;
  /** Set if it holds the folder of a database server. */
  readonly engine: Engine | null;
  readonly isEmpty?: boolean | undefined;
  /** In wall ms, for a folder whose name has no time. */
  readonly madeAt?: number | undefined;
  /** For a copy of single files, the first of their paths in the volume. */
  readonly files?: { readonly paths: readonly string[]; readonly hasMore: boolean } | undefined;
  /** For the data of an ended dyno. A list names only the first few paths. */
  readonly trashed?: TrashedData | undefined;
};

export type Copy = DataCopy | PointCopy | DiskCopy;
