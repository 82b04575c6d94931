import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { mirrorStatus } from '../../lib/reports/mirror-status.ts';
import { isAlive } from '../survival/live-copy.ts';
import type { View } from '../../ledger/view.ts';
import { mirrorOf, writerOf } from '../../ledger/volumes/holders.ts';
import { mirrorHostName } from '../../ledger/volumes/lost-volume.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { peerRef } from '../peer-names.ts';
import type { TrashEntry } from '../../ledger/apps/trash/trashed-apps.ts';

/** `follower` and `live_copy` name the host of a second copy. */
export type PeerVolume = {
  readonly app: string;
  readonly name: string;
  readonly follower?: string;
  readonly live_copy?: string;
  /** In `live_copies`: the volume came from this peer, and has not been verified against its old files since. */
  readonly is_unverified?: true;
};

/** Each list is absent if it would be empty. */
export type PeerMirrors = {
  /** Other hosts' volumes whose live copy is on this peer. */
  readonly live_copies?: readonly PeerVolume[];
  /** Volumes whose live copy took over while this peer was away. */
  readonly failed_over?: readonly PeerVolume[];
};

export function peerVolume(view: View, { app, volume }: OwnedVolume): PeerVolume {
  const holder = mirrorHostName(view, volume);
  return {
    app: app.name,
    name: volume.name,
    ...(volume.roles?.follower && { follower: peerRef(view, volume.roles.follower.peer).name }),
    ...(holder !== null && { live_copy: holder }),
  };
}

export function peerMirrors(view: View, peers: readonly PeerStatus[], peer: PeerId): PeerMirrors {
  const [held, taken]: [PeerVolume[], PeerVolume[]] = [[], []];
  for (const app of view.apps.values()) {
    for (const volume of app.destroyed ? [] : app.volumes.values()) {
      const { name, mirror, from, ready, handover } = volume;
      if (mirror?.isOn !== true) continue;
      if (mirrorOf(volume)?.peer === peer)
        held.push({
          app: app.name,
          name,
          ...(from?.peer === peer && isUnverified(peers, volume) && { is_unverified: true }),
        });
      else if (ready && from?.peer === peer && handover !== undefined && handover.cause !== 'switch')
        taken.push({ app: app.name, name });
    }
  }
  return { ...(held.length > 0 && { live_copies: held }), ...(taken.length > 0 && { failed_over: taken }) };
}

/** False if one of the two hosts is away, because nothing can be verified then. */
function isUnverified(peers: readonly PeerStatus[], volume: Volume): boolean {
  const status = mirrorStatus(peers, volume);
  if (status?.isReachable !== true || !isAlive(peers, writerOf(volume))) return false;
  return status.verification?.verifiedAt == null || status.verification.hasMoved === true;
}

/** The volumes on this peer of apps that can still be restored. */
export function trashedVolumes(trash: readonly TrashEntry[], peer: PeerId): readonly PeerVolume[] {
  return trash
    .flatMap(({ apps }) => apps)
    .flatMap((app) =>
      [...app.volumes.values()]
        .filter((volume) => writerOf(volume) === peer)
        .map(({ name }) => ({ app: app.name, name })),
    );
}
