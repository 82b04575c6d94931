import type { PeerId } from '../../ids.ts';
import type { Roles, Seat } from '../../ledger/volumes/roles-types.ts';
import { seatsOf } from '../../ledger/volumes/roles.ts';
import type { VolumePlace } from '../../ledger/volumes/volume-types.ts';

const OVERRULED_MAX = 8;

export function outOfSync(roles: Roles): Roles {
  return { ...roles, version: roles.version + 1, isInSync: false, witness: null };
}

export function inSync(roles: Roles, witness: PeerId | null): Roles {
  const overruled = roles.overruled.filter((copy) => copy !== roles.follower?.copy);
  return { ...withoutFormer(roles), version: roles.version + 1, isInSync: true, witness, overruled };
}

/** Keeps the version, so it must be part of another change. */
export function withoutFormer(roles: Roles): Roles {
  const { former, ...rest } = roles;
  return former === undefined ? roles : rest;
}

/** Moves the follower to `peer`. The last complete copy stays until the new one is complete, or is used again. */
export function withSuccessor(roles: Roles, peer: PeerId | null, newCopy: () => string): Roles {
  const { follower, former = follower && { peer: follower.peer, copy: follower.copy } } = roles;
  if (former?.peer === peer) return withFollower(withoutFormer(roles), former);
  return { ...withFollower(roles, peer && { peer, copy: newCopy() }), former };
}

/** Notes that a copy may hold writes that the primary lacks, until it is in sync again. Keeps the version. */
export function sparing(roles: Roles, place: VolumePlace | null | undefined): Roles {
  const { overruled } = roles;
  if (place == null || overruled.includes(place.copy)) return roles;
  return { ...roles, overruled: [...overruled, place.copy].slice(-OVERRULED_MAX) };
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
  const copies = new Set([...roles.overruled, ...seatsOf(roles).map(({ copy }) => copy)]);
  copies.delete(primary.copy);
  return {
    ...withFollower(roles.former?.copy === primary.copy ? withoutFormer(roles) : roles, null),
    term: roles.term + 1,
    founder: primary.copy,
    epoch: roles.epoch + 1,
    cause: 'forced',
    primary,
    overruled: [...copies].slice(-OVERRULED_MAX),
  };
}

/** A primary of an earlier epoch waits for another name, so this follower can never confirm its writes. */
export function followerName({ copy }: VolumePlace, epoch: number): string {
  return `f${copy}_${epoch}`;
}
