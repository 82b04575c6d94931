/* Decides what a restore point holds, and whether apps can go back to one. */
import { ALL_ENGINES } from '../../lib/databases/engines.ts';
import { serverAt } from '../../lib/databases/servers.ts';
import type { AppId, BlobId, PeerId } from '../../ids.ts';
import type { LocalPeer, PeerStatus } from '../../interfaces/local-peer.ts';
import type { Addon } from '../../ledger/addons/addon-types.ts';
import { attachmentsOf, findAddonById, hasSameAttachments } from '../../ledger/addons/attachments.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { keeperOfBackup } from '../../ledger/backups/stored-backups.ts';
import type { PointJob, RestorePoint } from '../../ledger/restore-points/point-types.ts';
import { findPoint, newestFirst, pointsOf, unfinishedIn } from '../../ledger/restore-points/points.ts';
import type { View } from '../../ledger/view.ts';
import { sharesFrom, usersOf } from '../../ledger/volumes/shares.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { findSnapshot, mayReach } from './point-snapshots.ts';
import { writesHostFolder } from '../../ledger/containers/writes-host-folder.ts';

/** A later attempt counts as a new one, because the way back should not lose days of data. */
export const RETRY_WITHIN_MS = 24 * 3_600_000;

/** Whether the app's code can change any data that Kith knows of. */
export function usesData(app: App): boolean {
  return (
    app.volumes.values().some(({ mount }) => mount !== null) ||
    app.shares.size + app.attachments.size > 0 ||
    writesHostFolder(app)
  );
}

export function volumesToSave(view: View, app: App, caches: readonly string[]): readonly Volume[] {
  return [...app.volumes.values()].filter(
    (volume) => usersOf(view, app, volume).length > 0 && !caches.includes(volume.name),
  );
}

/** A volume that is about to be overwritten is saved even if nothing mounts it now. */
export function volumesOfJob(view: View, app: App, { to, caches, isEmpty }: PointJob): ReadonlySet<Volume> {
  if (isEmpty) return new Set();
  const overwritten = (findPoint(app, to)?.volumes ?? []).flatMap(({ volume, backup, run }) =>
    (run ?? backup) === null ? [] : (app.volumes.get(volume) ?? []),
  );
  return new Set([...volumesToSave(view, app, caches), ...overwritten]);
}

export function databasesToSave({ addons }: App): readonly Addon[] {
  return [...addons.values()].filter(
    ({ state, service }) =>
      state === 'provisioned' && ALL_ENGINES.some(({ provider }) => provider === service),
  );
}

/** The apps that serve the databases of these. */
export function serversOf(
  view: View,
  apps: readonly App[],
  opener: Pick<LocalPeer, 'open'>,
): readonly AppId[] {
  const urls = apps
    .flatMap(databasesToSave)
    .flatMap(({ id, config }) =>
      [...config].flatMap(([key, value]) => (value === null ? [] : opener.open(id, key, value))),
    );
  return [...new Set(urls.flatMap((url) => serverAt(view, URL.parse(url)) ?? []))].sort();
}

/** The other running host with the most free disk space, or else the volume's own. */
export function hostForBackup({ place }: Volume, peers: readonly PeerStatus[]): PeerId {
  const [other] = peers
    .filter(({ peer, verdict }) => peer !== place.peer && verdict === 'alive')
    .filter(({ facts }) => facts?.draining !== true && facts?.disk?.trouble === undefined)
    .sort((a, b) => (b.facts?.disk?.freeMiB ?? 0) - (a.facts?.disk?.freeMiB ?? 0));
  return (other ?? place).peer;
}

/** One app's share of each point, newest first. */
export function pointsAmong(apps: readonly App[]): readonly RestorePoint[] {
  return [...new Map(apps.flatMap(pointsOf).map((point) => [point.id, point])).values()].sort(newestFirst);
}

/** The unfinished update or return that another attempt would continue. */
export function pointToContinue(apps: readonly App[], now: number): RestorePoint | null {
  const point = unfinishedIn(pointsAmong(apps));
  return point !== null && now - point.at < RETRY_WITHIN_MS ? point : null;
}

/** Why the apps cannot go back to the point now. Null if they can. */
export function obstacleTo(
  view: View,
  peers: readonly PeerStatus[],
  apps: readonly App[],
  point: RestorePoint,
): string | null {
  if (point.isEmpty) return 'Its data was not saved';
  const isHeld = (blob: BlobId): boolean =>
    peers.some(({ verdict, facts }) => verdict === 'alive' && facts?.blobs.includes(blob));
  const obstacles = point.apps.flatMap((id) => {
    const app = apps.find((each) => each.id === id);
    const share = app && findPoint(app, point.id);
    if (app !== undefined && share !== undefined)
      return [...obstaclesIn(app, share, isHeld), ...snapshotObstacles(view, peers, app, share)];
    const former = view.apps.get(id);
    // A service without data can be created again.
    const lost = former && findPoint(former, point.id);
    return lost?.volumes.length === 0 && lost.databases.length === 0
      ? []
      : `"${former?.name ?? id}" was destroyed, or has left the project`;
  });
  return obstacles[0] ?? null;
}

function* obstaclesIn(app: App, point: RestorePoint, isHeld: (blob: BlobId) => boolean): Generator<string> {
  const release = point.release === null ? undefined : app.releases.get(point.release);
  if (release !== undefined && !hasSameAttachments(app, release))
    yield `"${app.name}" had other add-ons then`;
  for (const { volume, backup } of point.volumes) {
    if (backup === null) continue;
    const stored = app.backups.get(backup);
    if (stored === undefined) yield `The backup ${backup} of "${app.name}" was deleted`;
    else if (!app.volumes.has(volume)) yield `The volume "${stored.name}" of "${app.name}" was destroyed`;
    else if (!isHeld(stored.archive)) yield `No running host has the backup ${backup} of "${app.name}"`;
  }
  for (const { addon, archive } of point.databases) {
    const found = app.addons.get(addon);
    if (found?.state !== 'provisioned') yield `A database of "${app.name}" was destroyed`;
    else if (!isHeld(archive)) yield `No running host has the backup of "${found.name}"`;
  }
}

function* snapshotObstacles(
  view: View,
  peers: readonly PeerStatus[],
  app: App,
  point: RestorePoint,
): Generator<string> {
  for (const { volume, run } of point.volumes) {
    if (run === undefined) continue;
    const stored = findSnapshot(view, run);
    if (stored === undefined) yield `A backup of "${app.name}" was deleted`;
    else if (!app.volumes.has(volume)) yield `A volume of "${app.name}" was destroyed`;
    else if (!mayReach(peers, keeperOfBackup(stored)))
      yield `The host with the backup of "${app.name}" is unreachable`;
  }
}

/** Sentences about data that a point lacks, or that other apps use too. */
export function* cautionsFor(view: View, apps: readonly App[]): Generator<string> {
  const isOutside = (id: string): boolean => apps.every((app) => app.id !== id);
  const saved = new Set(apps.flatMap(databasesToSave).map(({ id }) => id));
  for (const app of apps) {
    for (const privilege of app.containers.values().flatMap(({ privileges = [] }) => privileges))
      if (privilege.kind === 'folder') yield `Restore points leave out the host folder "${privilege.name}"`;
    for (const volume of app.volumes.values())
      if (usersOf(view, app, volume).length === 0)
        yield `The volume "${volume.name}" of "${app.name}" is not mounted, so new restore points leave it out`;
    for (const { owner, path } of app.shares.values())
      if (isOutside(owner))
        yield `${path} in "${app.name}" belongs to another app, and is neither backed up nor restored`;
    for (const { addon } of app.attachments.values())
      if (!saved.has(addon))
        yield `The add-on "${findAddonById(view, addon)?.name ?? addon}" is neither backed up nor restored`;
    const users = [
      ...sharesFrom(view, app.id),
      ...databasesToSave(app).flatMap(({ id }) => attachmentsOf(view, id)),
    ];
    if (users.some((user) => isOutside(user.app.id)))
      yield `Other apps use the data of "${app.name}", so going back changes it for them too`;
  }
}
