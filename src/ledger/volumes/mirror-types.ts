import type { AppId, OpId, PeerId, VolumeId } from '../../ids.ts';
import type { Roles } from './roles-types.ts';

/** A user's wish for a mirror. Users know a mirror as a "live copy". */
export type MirrorWish = {
  readonly isOn: boolean;
  /** A host that should have the volume or its mirror. Null lets Kith choose. */
  readonly peer: PeerId | null;
  /** With `auto`, the volume's dynos need leases. */
  readonly failover: 'manual' | 'auto';
  /** What the cluster's policy may change. Absent if a user chose everything. */
  readonly inherits?: 'all' | 'failover';
};

export type Mirror = MirrorWish & {
  /** The latest move. Each move ends the roles, which then begin anew. */
  readonly base: string;
  readonly by: OpId;
  /** The wish has changed since the latest move. */
  readonly isAfterMove?: true;
  /** Failover was off, and the writer has not confirmed its leases since; see `lease-gaps.ts`. */
  readonly hasLeaseGap?: true;
  /** The follower has the mirror. `isInSync` means that it may take over unattended. */
  readonly roles?: Roles;
};

/** Why a move went to a mirror. After a `switch`, the previous copy has the same files. Otherwise it may have later writes. */
export type Handover =
  | { readonly cause: 'switch' }
  | {
      readonly cause: 'failover' | 'forced';
      /** The instant of the promoted mirror, in wall ms. */
      readonly asOf: number;
      /** The previous writer's dynos had stopped. Only a failover under roles without `waitMs` lacks it. */
      readonly isFenced?: true;
    };

type Ref = { readonly app: AppId; readonly volume: VolumeId };
type Wish = Ref & { readonly wish: MirrorWish };
type Chosen = Ref & { readonly base: string; readonly roles: Roles };
/** Turns off the warning that the volume has no copy on another host. */
type Silence = Ref & { readonly isSilenced: boolean };

export type MirrorBody =
  | (Wish & { readonly kind: 'volume.mirror' })
  | (Chosen & { readonly kind: 'volume.mirror-roles' })
  | (Silence & { readonly kind: 'volume.silence' });

export type MirrorCommand =
  /** The policy sets `after` to the wish that it has seen, and writes nothing if there is a newer one. */
  | (Wish & { readonly type: 'volume.mirror'; readonly after?: OpId | null })
  | (Chosen & { readonly type: 'volume.mirror-roles' })
  | (Silence & { readonly type: 'volume.silence' })
  /** Moves volumes to their mirrors on `to`, all or none. For a switch, their writer issues it, and otherwise `to` does. */
  | {
      readonly type: 'volume.handOver';
      readonly to: PeerId;
      readonly parts: readonly HandedOver[];
    };

export type HandedOver = Ref & {
  /** The copy that is current now. */
  readonly source: string;
  readonly copy: string;
  readonly handover: Handover;
  /** For a switch, the hold under which the last round was sent. */
  readonly hold?: OpId;
};
