import { notFound, PlatformError } from '../../errors.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { View } from '../../ledger/view.ts';
import { lostVolumeText, lostWith, mirrorHostName } from '../../ledger/volumes/lost-volume.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { appRef, liveApps, type AppRef } from '../app.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { peerRef } from '../peer-names.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { liveCopyOf } from '../survival/live-copy.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import type { LiveCopyResource } from '../survival/live-copy-types.ts';
import { homeOf } from '../../ledger/volumes/home-of.ts';
import { isAwaited } from '../../ledger/volumes/awaited-volumes.ts';

/** Dynos that mount the volume run only while it is `ready`. */
export type VolumeState = 'ready' | 'moving' | 'backing-up' | 'restoring' | 'arriving' | 'lost';

export type VolumeResource = {
  readonly id: string;
  readonly name: string;
  readonly app: AppRef;
  readonly state: VolumeState;
  /** The peer that stores the files. */
  readonly peer: { readonly id: string; readonly name: string };
  /** The peer to which it returns after a failover or a drain. */
  readonly home: VolumeResource['peer'];
  /** The peer with the second copy of a database server's data, if any. */
  readonly follower?: VolumeResource['peer'];
  /** Present if a user asked for one. */
  readonly live_copy?: LiveCopyResource;
  /** Present if `doctor` does not warn that the volume has no copy on another host. */
  readonly warn?: false;
  /** Present while the restore of the cluster has not yet brought back this volume, or one that its app needs with it. */
  readonly awaits_restore?: true;
  /** The process type that mounts the volume, and the mount path. */
  readonly mount: { readonly type: string; readonly path: string } | null;
  /** Present if it was made from a dyno's files: the paths in the dynos that are links into it. */
  readonly links?: readonly string[];
  readonly created_at: string;
};

/** A volume with live details from its peer. These are null if the peer does not respond. */
export type VolumeInfoResource = VolumeResource & {
  readonly bytes: number | null;
  /** The operation in progress, e.g. `packing, 12 MB`. */
  readonly doing: string | null;
};

/** A volume that was just created or moved. */
export type PlacedVolumeResource = VolumeResource & Warned;

export type Warned = {
  /** Present if there is something to know about its host, such as that no other host could take over. */
  readonly warnings?: readonly string[];
};

/** `tied` lists the volumes that got the same setting, because they are mounted together with this one. */
export type ReplicatedResource = VolumeResource & { readonly tied: readonly VolumeResource[] };

const HELD = { move: 'moving', backup: 'backing-up', restore: 'restoring' } as const;

export function volumeResource(
  view: View,
  peers: readonly PeerStatus[],
  app: App,
  volume: Volume,
): VolumeResource {
  const { id, name, place, mount, hold, ready, createdAt } = volume;
  const unready = volume.awaited === undefined ? 'arriving' : 'restoring';
  const unheld = ready ? 'ready' : unready;
  const held = hold === null ? unheld : HELD[hold];
  const copy = liveCopyOf(view, peers, { app, volume });
  return {
    id,
    name,
    app: appRef(app),
    state: lostWith(view, volume) === null ? held : 'lost',
    peer: peerRef(view, place.peer),
    home: peerRef(view, homeOf(view, volume)),
    ...(volume.roles?.follower && { follower: peerRef(view, volume.roles.follower.peer) }),
    ...(copy && { live_copy: copy }),
    ...(isAwaited(view, volume) && { awaits_restore: true }),
    ...(volume.isSilenced && { warn: false }),
    mount: mount && { type: mount.type, path: mount.path },
    ...(volume.links && { links: volume.links }),
    created_at: isoTime(createdAt),
  };
}

/**
 * Guards operations that need the volume's files.
 * @throws PlatformError `conflict`
 */
export function mustNotBeLost(view: View, app: App, volume: Volume): void {
  const host = lostWith(view, volume);
  if (host === null) return;
  // The ledger cannot tell whether a restored app's live copy has outlasted the destruction.
  if (app.fate !== undefined)
    throw new PlatformError(
      'conflict',
      `The volume "${volume.name}" of "${app.name}" was on the removed host "${host}"`,
      { hint: `Run \`kith volumes:recover ${volume.name} -a ${app.name}\`` },
    );
  const { found, hint } = lostVolumeText(app.name, volume.name, host, mirrorHostName(view, volume));
  throw new PlatformError('conflict', `The volume "${volume.name}" of "${app.name}" ${found}`, { hint });
}

/** Sorted by name. */
export function volumesOf(app: App): readonly Volume[] {
  return [...app.volumes.values()].sort((a, b) => compare(a.name, b.name) || compare(a.id, b.id));
}

export function ownedVolumes(view: View): readonly OwnedVolume[] {
  return liveApps(view).flatMap((app) => volumesOf(app).map((volume) => ({ app, volume })));
}

/** Finds a volume by id or name. After a partition, two volumes may share a name, and the id is then required. */
export function mustFindVolume(app: App, idOrName: string): Volume {
  const byName = volumesOf(app).filter(({ name }) => name === idOrName);
  const [found] = [...app.volumes.values()].filter(({ id }) => id === idOrName).concat(byName);
  if (found === undefined) {
    const borrows = [...app.shares.values()].some(({ owner }) => owner !== app.id);
    const shared = borrows ? '. For a shared volume, name the app that owns it' : '';
    throw notFound(
      'volume',
      `Couldn't find the volume "${idOrName}" of "${app.name}".`,
      `List volumes with \`kith volumes -a APP\`${shared}`,
    );
  }
  if (byName.length > 1) {
    throw new PlatformError('conflict', `"${app.name}" has ${byName.length} volumes called "${idOrName}"`, {
      hint: `Specify one by id: ${byName.map(({ id }) => id).join(', ')}`,
    });
  }
  return found;
}

const compare = (a: string, b: string): number => (a < b ? -1 : Number(a > b));
