import type { BlobId, PeerId, VolumeId } from '../../ids.ts';
import type { Addon } from '../addons/addon-types.ts';
import type { BackupSubject, BackupTarget } from './backup-types.ts';
import type { StoredBackup } from './stored-backups.ts';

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

export type Copy = SavedCopy | FollowingCopy;
