import type { PeerId } from '../ids.ts';
import type { Roles, Seat } from '../ledger/volumes/roles-types.ts';
import { seatsOf } from '../ledger/volumes/roles.ts';
import type { VolumePlace } from '../ledger/volumes/volume-types.ts';

const OVERRULED_MAX = 8;

export function outOfSync(roles: Roles): Roles {
  return { ...roles, version: roles.version + 1, isInSync: false, witness: null };
}

export function inSync(roles: Roles, witness: PeerId | null): Roles {
  return { ...roles, version: roles.version + 1, isInSync: true, witness };
}

export function withFollower(roles: Roles, place: VolumePlace | null): Roles {
  return { ...outOfSync(roles), follower: place && { ...place, slot: roles.primary.slot === 1 ? 2 : 1 } };
}

/** Null unless the follower is in sync. */
export function swapped(roles: Roles, cause: 'switch' | 'failover'): Roles | null {
  const { primary, follower, isInSync, epoch } = roles;
  if (!isInSync || follower === null) return null;
  return { ...outOfSync(roles), epoch: epoch + 1, cause, primary: follower, follower: primary };
}

/** The other copy does not become the follower, because rewinding it could erase acknowledged writes. */
export function forced(roles: Roles, primary: Seat): Roles {
  const others = seatsOf(roles).flatMap(({ copy }) => (copy === primary.copy ? [] : copy));
  return {
    ...withFollower(roles, null),
    term: roles.term + 1,
    founder: primary.copy,
    epoch: roles.epoch + 1,
    cause: 'forced',
    primary,
    overruled: [...roles.overruled, ...others].slice(-OVERRULED_MAX),
  };
}

/** A primary of an earlier epoch waits for another name, so this follower can never confirm its writes. */
export function followerName({ copy }: Seat, epoch: number): string {
  return `f${copy}_${epoch}`;
}
