/* Which `VOLUME` paths of a pulled image get a volume. agent/data/volumes/unkept/declared-keeper.ts makes them. */
import type { DynoFact } from '../../facts.ts';
import type { AppId, PeerId, ProcessType, VolumeId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { quantityOf } from '../../ledger/apps/placement-rules.ts';
import { grantedPaths } from '../../ledger/containers/privileges.ts';
import type { Release } from '../../ledger/releases/release-types.ts';
import { slugFor } from '../../ledger/releases/type-images.ts';
import type { View } from '../../ledger/view.ts';
import { declaredVolumeId } from '../../ledger/volumes/declared-volume.ts';
import { VOLUMES_MAX } from '../../ledger/volumes/decide-volume.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { MOUNTS_MAX } from '../../ledger/volumes/mount-rules.ts';
import { mountedBy, mountPaths, shareKey } from '../../ledger/volumes/shares.ts';
import { pathsToKeep, volumeNameAt } from '../../lib/limits/declared-paths.ts';
import { DISPOSABLE_VAR, isDisposable } from '../../lib/reports/unkept-data.ts';
import { MARKER_VAR } from '../../lib/settings/compose-marker.ts';
import { plainLine } from '../../lib/text/plain-text.ts';

/** Empty for a built image, whose `VOLUME` may hold its code. */
export function declaredBy(release: Release | undefined, type: string): readonly string[] {
  return release?.slug == null ? [] : (slugFor(release.slug, type).origin?.volumes ?? []);
}

/**
 * The declared paths that are due for a volume. A path gets one only once, and not after its owner has unmounted one.
 * @param disposable the value of `DISPOSABLE_VAR`
 */
export function duePaths(
  app: App,
  type: ProcessType,
  declared: readonly string[],
  disposable: string = '',
): readonly string[] {
  // A Compose project and an import bring their own volumes.
  const isManaged = app.config.has(MARKER_VAR) || (app.imported !== null && app.imported.stage !== 'done');
  const count = Math.max(quantityOf(app, type), app.formation.get(type)?.stopped ?? 0);
  if (app.destroyed || isManaged || count > 1 || app.canary !== null) return [];
  const own = [...app.volumes.values()].filter(({ mount }) => mount?.type === type);
  return pathsToKeep(declared, takenPaths(app, type))
    .filter((path) => {
      const id = declaredVolumeId(app.id, type, path);
      return (
        !isDisposable(path, disposable) &&
        !app.volumes.has(id) &&
        !app.destroyedVolumes.has(id) &&
        app.formerMounts?.includes(shareKey({ type, path })) !== true
      );
    })
    .slice(0, Math.max(0, Math.min(MOUNTS_MAX - own.length, VOLUMES_MAX - app.volumes.size)));
}

/** The paths of the type's volumes, shares, host folders and mounted files. */
export function takenPaths(app: App, type: string): readonly string[] {
  const container = app.containers.get(type as ProcessType);
  return [...mountPaths(app, type), ...grantedPaths(container), ...(container?.files.keys() ?? [])];
}

/** False if a pin or another volume ties the type to another host. */
export function mayKeepOn(view: Pick<View, 'apps'>, app: App, type: ProcessType, peer: PeerId): boolean {
  return (
    (app.pins.get(type)?.peer ?? peer) === peer &&
    mountedBy(view, app, type).every(({ volume }) => volume === null || writerOf(volume) === peer)
  );
}

/** By the host's latest facts, also if it is silent. */
export function dynosOn({ facts }: PeerStatus, app: AppId, type: string): readonly DynoFact[] {
  return (facts?.dynos ?? []).filter((each) => each.app === app && each.type === type);
}

/** Whether the dyno has started from an image that declares the path. */
export function hasFilesAt(app: App, { phase, release, type }: DynoFact, path: string): boolean {
  return phase !== 'fetching' && declaredBy(app.releases.get(release), type).includes(path);
}

/** Compose's name for the path, unless another volume has it. */
export function declaredName(app: App, id: VolumeId, path: string): string {
  const name = volumeNameAt(path);
  const isTaken = app.volumes.values().some((each) => each.name === name);
  return isTaken ? volumeNameAt(`${path}-${id.slice(0, 4)}`) : name;
}

/** For a deploy's output. */
export function declaredLines(app: App, type: ProcessType, declared: readonly string[]): readonly string[] {
  const paths = duePaths(app, type, declared).map((path) => plainLine(path, 200));
  if (paths.length === 0) return [];
  const unless = app.config.has(DISPOSABLE_VAR) ? `, unless ${DISPOSABLE_VAR} lists it` : '';
  return [
    ...paths.map((path) => `The image's VOLUME ${path} gets a volume${unless}`),
    `With a volume, ${type} stays on one host, and stops before its replacement starts`,
  ];
}
