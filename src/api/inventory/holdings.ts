import { ALL_ENGINES, ENGINES, type DatabaseEngine } from '../../lib/databases/engines.ts';
import { addonsOn } from '../../data/databases/redis/extra-servers.ts';
import type { Addon } from '../../ledger/addons/addon-types.ts';
import { liveAddons } from '../../ledger/addons/attachments.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { copiesOf, isSaved, scheduledCopy } from '../../ledger/backups/copies.ts';
import type { RecordedCopy } from '../../ledger/backups/copy-types.ts';
import { findBackupSite } from '../../ledger/backups/backup-sites.ts';
import { folderBackups } from '../../ledger/backups/folder-backups.ts';
import { missingMounts } from '../../ledger/folders/forgotten-mounts.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { ownedVolumes } from '../data/volume.ts';
import type { Scene } from '../survival/app-losses.ts';
import { usableCopies } from '../survival/host-losses.ts';
import { whyVanished } from '../data/why-vanished.ts';

export type HeldCopy = Exclude<RecordedCopy, { kind: 'trash' }>;

/** A volume or a database. */
export type Holding = {
  readonly id: string;
  readonly type: 'volume' | DatabaseEngine;
  readonly name: string;
  readonly app: App;
  readonly addon: Addon | null;
  /** The volume that has its files. Null on a server that Kith does not run. */
  readonly store: OwnedVolume | null;
  /** Other databases are in the same volume. */
  readonly sharesStore: boolean;
  /** The name of the host folder that stands in for a volume. */
  readonly hostFolder?: string;
  /** Its complete copies, newest first. */
  readonly copies: readonly HeldCopy[];
  /** The copies that are no longer in their place, newest first. */
  readonly vanished: readonly HeldCopy[];
};

/** What the three answers need. A host folder may have no app. */
export type Held = Omit<Holding, 'id' | 'app'>;

/** A server's volume is listed as its databases. */
export function holdingsOf(scene: Scene): readonly Holding[] {
  const { view, servers } = scene;
  const stored = ownedVolumes(view).flatMap((store): readonly Holding[] => {
    const { app, volume } = store;
    const { id, name, createdAt } = volume;
    const copies = usableCopies(scene, store);
    const server = servers.find((each) => each.volume.id === id);
    if (server === undefined)
      return [
        {
          id,
          type: 'volume',
          name,
          app,
          addon: null,
          store,
          sharesStore: false,
          ...held(scene, copies, createdAt),
        },
      ];
    const addons = addonsOn(view, ENGINES[server.engine].provider, app.id);
    const where = { type: server.engine, store, sharesStore: addons.length > 1 };
    return addons.flatMap((addon) => database(scene, addon, where, copies));
  });
  const known = new Set(stored.map(({ id }) => id));
  const others = ALL_ENGINES.flatMap(({ provider, engine }) =>
    liveAddons(view)
      .filter(({ id, service }) => service === provider && !known.has(id))
      .flatMap((addon) => database(scene, addon, { type: engine, store: null, sharesStore: false }, [])),
  );
  return [...stored, ...others];
}

/** Each backup has the medium of its target as seen from the folder. */
export function folderHolding(scene: Scene, name: string): Held {
  const saved = folderBackups(scene.view, name)
    .filter(({ snapshot }) => snapshot.isShrunk !== true)
    .map(({ run: { medium: _ofTarget, ...run }, snapshot, ...backup }) => {
      const { medium, unread = 0, lostMounts = [] } = snapshot;
      return {
        ...scheduledCopy({ ...backup, run: { ...run, ...(medium !== undefined && { medium }) } }),
        mayLack: unread > lostMounts.length || missingMounts(scene.view, snapshot).length > 0,
      };
    });
  return {
    type: 'volume',
    name,
    addon: null,
    store: null,
    sharesStore: false,
    hostFolder: name,
    ...held(scene, saved, 0),
  };
}

function database(
  scene: Scene,
  addon: Addon,
  where: Pick<Holding, 'type' | 'store' | 'sharesStore'>,
  ofServer: readonly RecordedCopy[],
): readonly Holding[] {
  const { id, name, state, createdAt } = addon;
  const app = scene.view.apps.get(addon.app);
  if (app === undefined || app.destroyed || state !== 'provisioned') return [];
  const dumps = copiesOf(scene.view, { type: 'database', app: app.id, addon: id }, scene);
  return [{ id, name, app, addon, ...where, ...held(scene, [...ofServer, ...dumps], createdAt) }];
}

/** Leaves out backups from before the data existed, and copies whose site was removed. */
function held(
  { view, peers }: Scene,
  copies: readonly RecordedCopy[],
  createdAt: number,
): Pick<Holding, 'copies' | 'vanished'> {
  const all = copies
    .filter((copy) => copy.kind !== 'trash')
    .filter((copy) => !isSaved(copy) || copy.at >= createdAt)
    .filter(({ location }) => location.type !== 'site' || findBackupSite(view, location.name) !== undefined)
    .sort((a, b) => (b.at ?? 0) - (a.at ?? 0));
  const vanished = all.filter((copy) => whyVanished(view, peers, copy) !== null);
  const isOnMember = ({ peer }: HeldCopy): boolean =>
    peer === null || view.members.get(peer)?.state === 'member';
  return { copies: all.filter((copy) => isOnMember(copy) && !vanished.includes(copy)), vanished };
}
