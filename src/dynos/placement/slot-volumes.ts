import { isHeldByJob, runningJob } from '../../ledger/restore-points/points.ts';
import type { PeerId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { digest } from '../../ledger/codec.ts';
import type { View } from '../../ledger/view.ts';
import { failsOver, writerOf } from '../../ledger/volumes/holders.ts';
import { lostVolumeText, lostWith, mirrorHostName } from '../../ledger/volumes/lost-volume.ts';
import { isReservedPath } from '../../lib/limits/mount-paths.ts';
import { mountedBy, shareKey, sharesFrom, type Mounted } from '../../ledger/volumes/shares.ts';
import type { Volume, VolumeShare } from '../../ledger/volumes/volume-types.ts';
import type { SlotVolume } from './types.ts';
import { isRestoring } from '../../ledger/images/image-trial.ts';
import { activeLinks } from '../../lib/limits/volume-links.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import { AWAITED_TEXT, awaitedBy } from '../../ledger/volumes/awaited-volumes.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { mountedByOneOff, type Borrower } from '../../ledger/volumes/lent-volumes.ts';
import { hostOfPreviousRelease } from '../../previous-release.ts';

type Apps = Pick<View, 'members' | 'apps'>;

/** The `SlotVolume.stopped` text for each kind of hold. */
const HOLDS = { move: 'is being moved', backup: 'is being backed up', restore: 'is being restored' } as const;

/** The volumes that a process type's dynos mount. */
export function volumesOf(view: Apps, app: App, type: string): readonly SlotVolume[] {
  return slotVolumes(view, app, mountedBy(view, app, type));
}

/** The volumes that a one-off dyno mounts, including those that it borrows. */
export function oneOffVolumes(
  view: Apps,
  peers: readonly PeerStatus[],
  dyno: Borrower,
): readonly SlotVolume[] {
  return slotVolumes(view, dyno.app, mountedByOneOff(view, dyno, hostOfPreviousRelease(peers) === undefined));
}

/** Why a one-off dyno must wait for a volume, as in `volume "data" is being moved`. Null if none is in its way. */
export function whyVolumeWaits(volumes: readonly SlotVolume[], peers: readonly PeerStatus[]): string | null {
  for (const { name, peer, host = peer, stopped } of volumes) {
    if (stopped !== null) return `volume "${name}" ${stopped}`;
    if (!peers.some((each) => each.peer === peer && each.verdict === 'alive'))
      return `volume "${name}" is on "${host}", which is not reachable`;
  }
  return null;
}

function slotVolumes(view: Apps, app: App, mounted: readonly Mounted[]): readonly SlotVolume[] {
  return mounted
    .flatMap(({ owner, volume, path, share }): readonly SlotVolume[] => {
      if (owner === null || volume === null) return share === null ? [] : [missing(share)];
      const { id, name, place } = volume;
      return [
        {
          volume: id,
          name,
          ...place,
          host: view.members.get(place.peer)?.name,
          path,
          ...(owner.id === app.id && volume.links && { links: linksIn(app, volume, mounted) }),
          ...(sharesFrom(view, owner.id, id).length > 0 && { isShared: true }),
          ...(share?.isReadOnly === true && { isReadOnly: true }),
          ...(owner.id !== app.id && { owner: owner.name }),
          ...(volume.from !== null && volume.from.peer !== writerOf(volume) && { left: volume.from.peer }),
          ...(volume.replication === undefined && { isGuarded: true }),
          ...(failsOver(volume) && { isLeased: true }),
          ...(volume.hold === 'backup' && lostWith(view, volume) === null && { isInBackup: true }),
          // A job that ran between two tries of the restore would lose its writes.
          stopped: whyStopped(view, owner, volume) ?? whyAppIsHeld(app),
        },
      ];
    })
    .concat(
      awaitedBy(view, app)
        .filter((each) => mounted.every(({ volume }) => volume?.id !== each.volume.id))
        .map(unmountedAwaited),
    )
    .sort((a, b) => (`${a.volume}${a.path}` < `${b.volume}${b.path}` ? -1 : 1));
}

/** As with mounts, a slug's system folders stay as they are. */
function linksIn(app: App, volume: Volume, mounted: readonly Mounted[]): readonly string[] {
  const slug = currentSlug(app);
  const format = slug == null ? 'image' : (slug.format ?? 'slug');
  return activeLinks(volume, mounted).filter((link) => !isReservedPath(link, format));
}

/** A command such as `kith volumes:info data -a notes`. */
export function volumeInfoCommand({ name, owner = 'APP' }: SlotVolume): string {
  return `kith volumes:info ${name} -a ${owner}`;
}

/** Extends a slot's generation, so that a changed share or a restored volume replaces its dyno. See also `followMode`. */
export function sharesMark(
  view: Apps,
  app: App,
  type: string,
  isLeased: (volume: Volume) => boolean = failsOver,
): string {
  const marks = mountedBy(view, app, type).flatMap(({ share, volume }) => [
    ...(share === null ? [] : [`${share.by}/${volume?.place.copy}`]),
    ...(volume !== null && isLeased(volume) ? [`lease/${volume.id}`] : []),
  ]);
  return marks.length === 0 ? '' : `.${digest(marks.sort().join(' ')).slice(0, 8)}`;
}

/** Keeps the dynos stopped, because they would otherwise write to a folder that is deleted with them. */
function missing(share: VolumeShare): SlotVolume {
  const { volume, path } = share;
  const stopped = `no longer exists. Run \`kith volumes:unshare ${shareKey(share)} -a APP\``;
  return { volume, name: path, peer: '' as PeerId, copy: '', path, isShared: true, stopped };
}

/** Keeps the app's other process types stopped too. A worker could take the missing files for deleted ones. */
function unmountedAwaited({ app, volume }: OwnedVolume): SlotVolume {
  return { volume: volume.id, name: volume.name, ...volume.place, path: '', stopped: whyAwaited(app) };
}

function whyAwaited(owner: App): string {
  return `${AWAITED_TEXT}. See \`kith volumes -a ${owner.name}\``;
}

function whyStopped(view: Apps, app: App, volume: Volume): string | null {
  const host = lostWith(view, volume);
  if (host !== null) {
    // The slot of a server with a follower sees only its own copy of the volume.
    const whole = view.apps.get(app.id)?.volumes.get(volume.id) ?? volume;
    if (lostWith(view, whole) === null) return `was on the removed host "${host}", but has a second copy`;
    const { found, hint } = lostVolumeText(app.name, volume.name, host, mirrorHostName(view, volume));
    return `${found}. ${hint}`;
  }
  if (volume.awaited !== undefined) return whyAwaited(app);
  const taker = volume.mirror?.roles?.primary ?? volume.place;
  if (taker.copy !== volume.place.copy) {
    const stay = `kith volumes:replicate ${volume.name} --failover manual -a ${app.name}`;
    return `is failing over to "${view.members.get(taker.peer)?.name}". If that host is dead, run \`${stay}\``;
  }
  if (volume.hold !== null) return HOLDS[volume.hold];
  return volume.ready ? null : 'is not on its host yet';
}

function whyAppIsHeld(app: App): string | null {
  const job = runningJob(app);
  if (isRestoring(app) || job?.stage === 'restoring') return HOLDS.restore;
  return isHeldByJob(app) ? HOLDS.backup : null;
}
