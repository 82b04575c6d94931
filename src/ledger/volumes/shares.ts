import type { AppId, VolumeId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import type { View } from '../view.ts';
import type { Volume, VolumeShare } from './volume-types.ts';
import { valuesWhere } from '../../lib/collections/from-values.ts';

type Apps = Pick<View, 'apps'>;

/** A share, with the app whose dynos mount it. */
export type AppShare = VolumeShare & { readonly app: App };

/** A volume in the dynos of a process type. `volume` is null if it was destroyed while a split hid the share. */
export type Mounted = {
  readonly owner: App | null;
  readonly volume: Volume | null;
  readonly path: string;
  /** Null for the volume's own mount. */
  readonly share: VolumeShare | null;
};

const appsWithShares = valuesWhere((app: App) => app.shares.size > 0);
const known = new WeakMap<View['apps'], ReadonlyMap<AppId, readonly AppShare[]>>();

export function shareKey({ type, path }: { readonly type: string; readonly path: string }): string {
  return `${type}:${path}`;
}

/** The shares of an app's volumes, or of one of them, in all live apps. */
export function sharesFrom({ apps }: Apps, owner: AppId, volume?: VolumeId): readonly AppShare[] {
  const byOwner = known.get(apps) ?? collect(apps);
  known.set(apps, byOwner);
  const all = byOwner.get(owner) ?? [];
  return volume === undefined ? all : all.filter((share) => share.volume === volume);
}

export function sharedVolume({ apps }: Apps, share: VolumeShare): Pick<Mounted, 'owner' | 'volume'> {
  const owner = apps.get(share.owner) ?? null;
  return { owner, volume: owner?.destroyed === false ? (owner.volumes.get(share.volume) ?? null) : null };
}

export function mountedBy(view: Apps, app: App, type: string): readonly Mounted[] {
  const own = [...app.volumes.values()].flatMap((volume) =>
    volume.mount?.type === type ? [{ owner: app, volume, path: volume.mount.path, share: null }] : [],
  );
  // After a split, a mount and a share may have one path. The Engine would reject that.
  const shares = [...app.shares.values()].filter(
    (share) => share.type === type && !own.some(({ path }) => path === share.path),
  );
  return [...own, ...shares.map((share) => ({ ...sharedVolume(view, share), path: share.path, share }))];
}

/** Every process type that mounts a volume. */
export function usersOf(
  view: Apps,
  owner: App,
  { id, mount }: Volume,
): readonly Pick<AppShare, 'app' | 'type'>[] {
  return [...(mount === null ? [] : [{ app: owner, type: mount.type }]), ...sharesFrom(view, owner.id, id)];
}

/** The paths of a process type's own and shared volumes. */
export function mountPaths({ volumes, shares }: App, type: string): readonly string[] {
  const mounts = [...volumes.values().map(({ mount }) => mount), ...shares.values()];
  return mounts.flatMap((mount) => (mount?.type === type ? mount.path : []));
}

function collect(apps: View['apps']): ReadonlyMap<AppId, readonly AppShare[]> {
  const all: AppShare[] = [];
  for (const app of appsWithShares(apps)) {
    if (app.destroyed) continue;
    for (const share of app.shares.values()) all.push({ ...share, app });
  }
  return Map.groupBy(all, ({ owner }) => owner);
}
