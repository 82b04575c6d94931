import type { PeerId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import type { Roles, Seat } from './roles-types.ts';
import type { Volume, VolumePlace } from './volume-types.ts';

/** The roles before any follower. Every peer derives the same from the ledger. */
export function firstRoles({ peer, copy }: VolumePlace): Roles {
  return {
    term: 0,
    founder: copy,
    version: 0,
    epoch: 1,
    cause: 'start',
    primary: { peer, copy, slot: 1 },
    follower: null,
    isInSync: false,
    witness: null,
    overruled: [],
  };
}

/** If a voter's disk went back in time, a version can have two successors. The one with the later primary wins. */
export function isNewer(a: Roles, b: Roles): boolean {
  if (a.term !== b.term) return a.term > b.term;
  if (a.founder !== b.founder) return a.founder > b.founder;
  return a.epoch === b.epoch ? a.version > b.version : a.epoch > b.epoch;
}

export function seatsOf({ primary, follower }: Roles): readonly Seat[] {
  return follower === null ? [primary] : [primary, follower];
}

export function seatAt(roles: Roles, peer: PeerId): Seat | undefined {
  return seatsOf(roles).find((seat) => seat.peer === peer);
}

/** The volume with roles that a process type mounts. */
export function replicatedFor(app: App, type: string): (Volume & { readonly roles: Roles }) | undefined {
  return app.volumes
    .values()
    .find(
      (volume): volume is Volume & { roles: Roles } =>
        volume.roles !== undefined && volume.mount?.type === type,
    );
}

/** A follower is dyno number 2, although the formation has only one. */
export function isFollowerIndex(app: App, type: string, index: number): boolean {
  return index === 2 && replicatedFor(app, type)?.roles.follower != null;
}

/** Whether a mirror's writer needs a lease from the other voters; see `src/data/live-copies/pledge.ts`. */
export function isPledged({ isInSync, waitMs }: Roles): boolean {
  return isInSync && waitMs !== undefined;
}

export function hasLapsed({ version, lapsedVersion }: Roles): boolean {
  return lapsedVersion === version;
}

/** The order in the ledger, where a lapse can be added to known roles. */
export function supersedes(a: Roles, b: Roles): boolean {
  return isNewer(a, b) || (!isNewer(b, a) && hasLapsed(a) && !hasLapsed(b));
}
