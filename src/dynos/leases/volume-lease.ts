/*
 * The lease of a volume that fails over, while the cluster has an agent from before `pledge.ts`. It is an ordinary lease
 * (`lease.ts`) whose slot is the volume and whose bidder is one copy, so voters promise a volume to one copy at a time.
 *
 * The writer holds it whether or not a dyno runs, so that deploys, wakes and one-off dynos need no vote. All dynos on
 * the copy share it, and each has a guard (`src/peer/leases/guards-part.ts`).
 */
import { fromMap, fromValues } from '../../lib/collections/from-values.ts';
import type { DynoId, SlotKey, VolumeId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { Fold } from '../../ledger/fold-state.ts';
import type { View } from '../../ledger/view.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import type { Bid, LeaseAsk, LeaseVote, Renewals } from './lease.ts';

/** A copy of a volume that a dyno mounts. */
export type Mount = {
  readonly volume: VolumeId;
  readonly copy: string;
  readonly isLeased?: true;
  readonly isGuarded?: true;
};
export type Bidder = Omit<Bid, 'token'>;

const withMirrors = fromValues((app: App): readonly OwnedVolume[] =>
  [...app.volumes.values()].flatMap((volume) => (app.destroyed || !volume.mirror ? [] : { app, volume })),
);

/** The volumes that have or had a mirror, by the slot of their lease. */
export const leasableVolumes: (apps: View['apps']) => ReadonlyMap<SlotKey, OwnedVolume> = fromMap(
  (apps: ReadonlyMap<unknown, App>) =>
    new Map(withMirrors(apps).map((owned) => [volumeSlot(owned.volume.id), owned])),
);

export function volumeSlot(volume: VolumeId): SlotKey {
  return `volume:${volume}` as SlotKey;
}

/** The id of a real dyno is a UUID. */
export function isVolumeBid({ dyno }: Pick<Bid, 'dyno'>): boolean {
  return dyno.includes('.');
}

export function bidderOf({ volume, copy }: Mount): Bidder {
  return { slot: volumeSlot(volume), dyno: `${volume}.${copy}` as DynoId };
}

/** Whether the volume has moved on from the bidder's copy. An unknown copy may be newer than this ledger. */
export function isReplaced(fold: Fold, { slot, dyno }: Bidder): boolean {
  const { app, volume } = leasableVolumes(fold.view.apps).get(slot) ?? {};
  if (app === undefined || volume === undefined) return false;
  const copy = dyno.slice(volume.id.length + 1);
  if (copy === volume.place.copy) return false;
  return (
    copy === volume.from?.copy ||
    fold.state.apps.get(app.id)?.volumes.get(volume.id)?.ready.has(copy) === true
  );
}

/** Whether the message may renew a volume's lease. It must not wait for a slow or full disk, or the app would stop. */
export function mayRenewVolume(message: LeaseAsk | LeaseVote | Renewals): boolean {
  if (message.t === 'renewals') return message.parts.every(mayRenewVolume);
  return isVolumeBid(message) && (message.t === 'lease-vote' || message.isRenewal);
}
