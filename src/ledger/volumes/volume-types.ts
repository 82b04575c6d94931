import type { AppId, BackupId, BlobId, OpId, PeerId, ProcessType, VolumeId } from '../../ids.ts';
import type { Hlc } from '../hlc.ts';
import type { Awaited, Recovery, RecoveryPlan, RecoveryProgress } from './recovery-types.ts';
import type { Replication, Roles } from './roles-types.ts';
import type { Handover, Mirror, MirrorBody, MirrorCommand } from './mirror-types.ts';
import type { Sealed } from '../values.ts';
import type { Home } from './home-types.ts';

/** The location of a volume's files. Every copy of them gets a unique name. */
export type VolumePlace = { readonly peer: PeerId; readonly copy: string };

/** An archive of a volume's files, and the peer that was asked to keep it. */
export type KeptBackup = {
  readonly peer: PeerId;
  readonly archive: BlobId;
  readonly bytes: number;
  /** Made for a restore point, so it displaces no backup by hand. */
  readonly isForPoint?: true;
};

/** Why a volume's dynos are kept from running. */
export type VolumeHold = 'move' | 'backup' | 'restore';

/** The volume behind a share. */
export type ShareSource = { readonly owner: AppId; readonly volume: VolumeId; readonly isReadOnly: boolean };

/** A further mount of a volume, which may belong to another app. `by` is the op that made it. */
export type VolumeShare = ShareSource & {
  readonly type: ProcessType;
  readonly path: string;
  readonly by: OpId;
};

/** Volume ops. For which peer may write them, see `VolumeState` in `src/ledger/volumes/fold-volume.ts`. */
export type VolumeBody =
  | MirrorBody
  | {
      readonly kind: 'volume.create';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly name: string;
      readonly place: VolumePlace;
      readonly links?: readonly string[];
    }
  /** Mounts the volume at `path` in the dynos of `type`. Null unmounts it. */
  | {
      readonly kind: 'volume.mount';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly mount: { readonly type: ProcessType; readonly path: string } | null;
    }
  /** Mounts a volume of any app at `path` in the dynos of `app`. Null unmounts it. */
  | {
      readonly kind: 'volume.share';
      readonly app: AppId;
      readonly type: ProcessType;
      readonly path: string;
      readonly from: ShareSource | null;
    }
  /**
   * Keeps the volume's dynos stopped while its files are copied; null releases the hold. Only the volume's peer writes
   * this.
   */
  | {
      readonly kind: 'volume.hold';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly why: VolumeHold | null;
    }
  /** Transfers the volume to `to`, which becomes its only writer. `from` keeps its copy until `to` is ready. */
  | {
      readonly kind: 'volume.move';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly to: VolumePlace;
      readonly from: VolumePlace;
      readonly recovery?: RecoveryPlan | undefined;
      readonly awaited?: Awaited | undefined;
      readonly handover?: Handover | undefined;
      /** Only for the timeline: `recovery`, or the roles' cause in an echo. */
      readonly cause?: string | undefined;
      /** Repeats a change of primary, for the timeline and the volume's succession. */
      readonly isEcho?: true | undefined;
    }
  /** Confirms that the volume's peer has this copy on disk. Repeated for each step of a recovery. */
  | {
      readonly kind: 'volume.ready';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly copy: string;
      readonly progress?: RecoveryProgress | undefined;
    }
  /** Records a backup; a null `kept` removes it. Backups outlive the volume but not the app. */
  | {
      readonly kind: 'volume.backup';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly backup: BackupId;
      readonly kept: KeptBackup | null;
    }
  | {
      readonly kind: 'volume.replicate';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly wish: Replication;
    }
  /** Spreads roles that their voters have chosen. They count only while `base` is the volume's. */
  | {
      readonly kind: 'volume.roles';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly base: string;
      readonly roles: Roles;
    }
  | { readonly kind: 'volume.home'; readonly app: AppId; readonly volume: VolumeId; readonly home: Home }
  /** `copies` are those that the user has given up; see `succession.ts`. */
  | {
      readonly kind: 'volume.destroy';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly copies?: readonly string[];
    };

export type VolumeCommand =
  | MirrorCommand
  | {
      readonly type: 'volume.create';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly name: string;
      readonly place: VolumePlace;
      readonly links?: readonly string[];
    }
  /** Gives a declared volume the name that its owner has chosen. `replaces` has that name, and is destroyed. */
  | {
      readonly type: 'volume.rename';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly name: string;
      readonly replaces?: VolumeId;
      readonly links?: readonly string[];
    }
  | {
      readonly type: 'volume.mount';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly mount: { readonly process: string; readonly path: string } | null;
    }
  | {
      readonly type: 'volume.share';
      readonly app: AppId;
      readonly process: string;
      readonly path: string;
      readonly from: ShareSource | null;
    }
  /** In this and the next three commands, `by` is the peer that issues and writes the command. */
  | {
      readonly type: 'volume.hold';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly by: PeerId;
      readonly why: VolumeHold | null;
    }
  /**
   * Switches a volume to another peer or copy. `hold` is the hold under which the files were copied, and must still be
   * active.
   */
  | {
      readonly type: 'volume.move';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly by: PeerId;
      readonly hold: OpId;
      readonly to: VolumePlace;
    }
  /** Takes a volume from a dead peer. `to` is a copy unpacked from a backup, and its peer writes the command. */
  | {
      readonly type: 'volume.recover';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly from: VolumePlace;
      readonly to: VolumePlace;
      readonly recovery?: RecoveryPlan;
      readonly awaited?: Awaited;
    }
  /** Records a finished step of the recovery that made `copy`. */
  | {
      readonly type: 'volume.progress';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly by: PeerId;
      readonly copy: string;
      readonly progress: RecoveryProgress;
    }
  /** Confirms that the new peer has the copy, and releases the hold. */
  | {
      readonly type: 'volume.ready';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly by: PeerId;
      readonly copy: string;
    }
  /** Returns the volume to its previous peer, because the new peer lacks the copy or was removed from the cluster. */
  | {
      readonly type: 'volume.return';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly by: PeerId;
    }
  | {
      readonly type: 'volume.backup';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly backup: BackupId;
      readonly kept: KeptBackup | null;
    }
  | {
      readonly type: 'volume.replicate';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly wish: Replication;
    }
  | {
      readonly type: 'volume.roles';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly base: string;
      readonly roles: Roles;
    }
  /** Writes nothing unless a stolen host has the follower's secret. */
  | {
      readonly type: 'volume.renewSecret';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly secret: Sealed;
    }
  /** An agent sets `after` to the record that it has seen, and writes nothing if there is a newer one. */
  | {
      readonly type: 'volume.home';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly home: Home;
      readonly after?: OpId | null;
    }
  | { readonly type: 'volume.endRoles'; readonly app: AppId; readonly volume: VolumeId; readonly by: PeerId }
  | { readonly type: 'volume.destroy'; readonly app: AppId; readonly volume: VolumeId };

/** Files that outlive dynos. A volume is on one peer, and the dynos that mount it run only there. */
export type Volume = {
  readonly id: VolumeId;
  readonly name: string;
  readonly createdAt: number;
  readonly place: VolumePlace;
  /**
   * Present if the volume was made from a dyno's files. Wherever it is mounted in its app, each of these paths is a link
   * to the file of that name in the volume.
   */
  readonly links?: readonly string[];
  /** The previous location, whose copy is kept until `place` is ready. Null before the first move. */
  readonly from: VolumePlace | null;
  /** Whether the peer in `place` has confirmed that it has the copy. */
  readonly ready: boolean;
  /** `by` is the mount op, which is part of the dynos' generation. */
  readonly mount: { readonly type: ProcessType; readonly path: string; readonly by: OpId } | null;
  /** Why the volume's dynos must stay stopped, or null if they may run. */
  readonly hold: VolumeHold | null;
  /** The op that placed the current hold. */
  readonly heldBy: OpId | null;
  /** Present until the files of a restored cluster's volume are back; see `awaited-volumes.ts`. */
  readonly awaited?: Awaited;
  /** Present until all databases of a recovered server are open. */
  readonly recovery?: Recovery;
  /** `base` names the latest move. A restore or a move of the files ends the roles, which then begin anew. */
  readonly replication?: Replication & {
    readonly base: string;
    readonly by: OpId;
    readonly formerSecrets?: readonly Sealed[];
  };
  /** Present once a follower was chosen. `place` is then the primary's. */
  readonly roles?: Roles;
  /** Present if the follower was the primary until the latest switch, and so has all writes up to then. Wall ms. */
  readonly followerLedUntil?: number;
  /** Copies that may hold acknowledged writes which the current one lacks; see `succession.ts`. */
  readonly overruled?: readonly string[];
  readonly mirror?: Mirror;
  /** The latest record. For the host, see `homeOf`. */
  readonly home?: Home & { readonly by: OpId };
  /** Present if the latest move went to a mirror. `at` is its time in wall ms. */
  readonly handover?: Handover & { readonly at: number };
  /** A user accepts that it has no copy on another host. */
  readonly isSilenced?: true;
};

/** An archive of a volume's files, in the blob store of the peer chosen to keep it. */
export type Backup = KeptBackup & {
  readonly id: BackupId;
  readonly volume: VolumeId;
  /** The name of the volume, which may have been destroyed. */
  readonly name: string;
  /** When the backup was recorded. */
  readonly hlc: Hlc;
};
