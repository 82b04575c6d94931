/* Decides which data Kith may bring back without asking anyone. */
import { obstacleTo, usesData } from '../../api/updates/point-data.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { attachmentsOf } from '../../ledger/addons/attachments.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { networkModeOf } from '../../ledger/containers/network-mode.ts';
import { privilegesOf } from '../../ledger/containers/privileges.ts';
import { groupsOf } from '../../ledger/groups/groups-of.ts';
import type { DataId, RestorePoint } from '../../ledger/restore-points/point-types.ts';
import { findPoint } from '../../ledger/restore-points/points.ts';
import type { View } from '../../ledger/view.ts';
import { sharesFrom } from '../../ledger/volumes/shares.ts';
import { writesHostFolder } from '../../ledger/containers/writes-host-folder.ts';
import { UPDATE_AGE_MS_MAX } from '../../outcomes/limits.ts';

const DATABASE_VAR = /(?:^|_)(?:DB|DATABASE|POSTGRES(?:QL)?|PGHOST|MYSQL|MARIADB|MONGO(?:DB)?)(?:_|$)/i;

/** The other services of the app's project. */
export function othersOf(view: View, app: App): readonly App[] {
  const group = app.group === null ? undefined : groupsOf(view).get(app.group.id);
  return group?.apps.filter(({ id }) => id !== app.id) ?? [];
}

/** A config var may name a database that Kith does not manage, and so may a file that the app is given. */
export function mayHaveData(view: View, app: App): boolean {
  return (
    [app, ...othersOf(view, app)].some(usesData) ||
    app.config.entries().some(([key, { value }]) => value !== null && DATABASE_VAR.test(key)) ||
    app.containers.values().some((each) => each.files.size + privilegesOf(each, 'folder').length > 0)
  );
}

/**
 * Null if the point has all data that the update may have converted, and only the app has written to it since.
 * @param ageMs of the update's release
 */
export function whyNotReturn(
  view: View,
  peers: readonly PeerStatus[],
  app: App,
  point: RestorePoint,
  ageMs: number,
): string | null {
  if (Math.abs(ageMs) > UPDATE_AGE_MS_MAX.restore) return 'It has run long enough to have done real work';
  const others = othersOf(view, app);
  const apps = [app, ...others];
  const changed = others.find((other) => findPoint(other, point.id)?.release !== other.current);
  if (changed !== undefined) return `"${changed.name}" has changed since the restore point`;
  // Any service can reach the project's database, and only one with data and no way in can be that database.
  const clients = others.some(usesData) ? others.filter(mayBeClient) : [];
  const [writer] = [...apps.flatMap((each) => otherWriters(view, each)), ...clients].filter(
    ({ id }) => id !== app.id,
  );
  if (writer !== undefined) return `"${writer.name}" may have written to the same data`;
  const saved = new Set<string>(apps.flatMap((each) => knownData(each, point)));
  if (apps.some((each) => writesHostFolder(each) || usedData(each).some((id) => !saved.has(id))))
    return 'The restore point lacks some of the data';
  return obstacleTo(view, peers, apps, point);
}

/** The volumes and databases of which the point has a copy. */
export function savedData(app: App, { id }: RestorePoint): readonly DataId[] {
  const { volumes = [], databases = [] } = findPoint(app, id) ?? {};
  return [
    ...volumes.flatMap(({ volume, backup, run }) => ((run ?? backup) === null ? [] : volume)),
    ...databases.map(({ addon }) => addon),
  ];
}

/** A volume that was mounted and has no copy is a cache. */
function knownData(app: App, point: RestorePoint): readonly DataId[] {
  const mounted = findPoint(app, point.id)?.volumes.filter(({ mount }) => mount !== null) ?? [];
  return [...savedData(app, point), ...mounted.map(({ volume }) => volume)];
}

function usedData({ volumes, shares, attachments }: App): readonly DataId[] {
  return [
    ...volumes.values().flatMap(({ id, mount }) => (mount === null ? [] : [id])),
    ...shares.values().map(({ volume }) => volume),
    ...attachments.values().map(({ addon }) => addon),
  ];
}

/** All users of those of the owner's volumes and databases that it shares. */
function otherWriters(view: View, owner: App): readonly App[] {
  const users = [
    ...sharesFrom(view, owner.id),
    ...owner.addons.keys().flatMap((id) => attachmentsOf(view, id)),
  ]
    .map(({ app }) => app)
    .filter(({ id }) => id !== owner.id);
  return users.length === 0 ? [] : [...users, owner];
}

function mayBeClient(app: App): boolean {
  const running = [...app.formation.values()].filter(({ quantity }) => quantity > 0);
  return running.some(
    ({ type }) =>
      !usesData(app) ||
      type === 'web' ||
      app.published.size > 0 ||
      ['host', 'sidecar'].includes(networkModeOf(app.containers.get(type)).tag),
  );
}
