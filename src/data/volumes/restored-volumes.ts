/*
 * Which data went back in time with a host's disk. The doubt belongs to the files: it follows them to other hosts, and
 * ends when others replace them. No clock decides, because a snapshot also sets the host's clock back.
 */
import type { AppId, PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { View } from '../../ledger/view.ts';
import { mirrorOf, writerOf } from '../../ledger/volumes/holders.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { mirrorStatus } from '../../lib/reports/mirror-status.ts';

export type RestoredVolume = {
  readonly app: AppId;
  readonly volume: Volume;
  /** The live copy that was in sync. It takes over if it is newer. */
  readonly syncedCopy: string | undefined;
};

/** Leaves out a database in sync, because a copy that has lost writes does not lead (`src/data/roles/confirmed.ts`). */
export function restoredVolumes(view: View, self: PeerId): readonly RestoredVolume[] {
  return [...view.apps.values()].flatMap(({ id, volumes }) =>
    [...volumes.values()]
      .filter((volume) => writerOf(volume) === self && volume.roles?.isInSync !== true)
      .map((volume) => ({
        app: id,
        volume,
        syncedCopy: volume.mirror?.roles?.isInSync === true ? mirrorOf(volume)?.copy : undefined,
      })),
  );
}

/** Drops the volumes whose files have been replaced. */
export function followVolumes(
  known: readonly RestoredVolume[],
  view: View,
  self: PeerId,
): readonly RestoredVolume[] {
  return known.flatMap((each) => {
    const volume = view.apps.get(each.app)?.volumes.get(each.volume.id);
    return volume !== undefined && hasSameFiles(each.volume, volume, self) ? { ...each, volume } : [];
  });
}

/** Whether the files may lack writes. If the live copy in sync goes on following them, it had nothing newer. */
export function mayLackWrites({ volume, syncedCopy }: RestoredVolume, peers: readonly PeerStatus[]): boolean {
  if (syncedCopy === undefined || mirrorOf(volume)?.copy !== syncedCopy) return true;
  const status = mirrorStatus(peers, volume);
  return status?.isCurrent !== true || status.isAhead || status.problem !== null;
}

function hasSameFiles(before: Volume, { place, from, handover, roles }: Volume, self: PeerId): boolean {
  if (place.copy === before.place.copy) return true;
  // A follower must copy its primary before it can take over unforced.
  if (roles !== undefined) return roles.cause !== 'forced';
  // Other hosts moved the volume more than once while this one was off.
  if (from?.copy !== before.place.copy) return false;
  if (handover !== undefined) return handover.cause === 'switch' || writerOf(before) !== self;
  // A restore and a recovery bring other files. A move that fails returns the same ones.
  return before.hold === 'move' || (!before.ready && place.copy === before.from?.copy);
}
