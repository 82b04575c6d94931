import { dumpEndingOf } from '../../lib/databases/engines.ts';
import { PROVIDER_VAR } from '../../lib/databases/servers.ts';
import type { VolumeId } from '../../ids.ts';
import type { Addon } from '../../ledger/addons/addon-types.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { Present } from '../../ledger/backups/copies.ts';
import type { DiskCopy, DumpCopy, PointCopy } from '../../ledger/backups/copy-types.ts';
import { shortBackupId } from '../../ledger/backups/describe-backup.ts';
import { dumpsOf } from '../../ledger/backups/point-copies.ts';
import type { View } from '../../ledger/view.ts';
import { preciseDuration } from '../../lib/text/duration.ts';
import { appRef } from '../app.ts';
import { type DiskSource, ownerOf, sourceOfCopy } from '../files/file-sources.ts';
import { peerRef } from '../peer-names.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { findSnapshot } from '../updates/point-snapshots.ts';
import { describePoint } from '../updates/point-words.ts';
import { lostMsOfKept, timeOfKept } from './kept-copy.ts';
import type { OtherCopyResource } from './other-copy-types.ts';
import { PlatformError } from '../../errors.ts';
import { isAwaitedVolume, isDumpLost } from '../../ledger/apps/trash/awaited-data.ts';
import { isInTrash, type TrashEntry } from '../../ledger/apps/trash/trashed-apps.ts';
import { dumpsInReach } from '../../ledger/reach.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { imageVersion } from '../../ledger/images/image-version.ts';
import { returningPlaces } from '../../ledger/volumes/holders.ts';
import { summaryOfTrashed } from './ended-data.ts';
import { holdersOf } from './unkept.ts';

const BLANK = { name: null, host: null, bytes: null, parts: [], source: null, paths: null, engine: null };
const PATHS_SHOWN_MAX = 3;
/** The first match counts. */
const CAUSES: readonly (readonly [folder: RegExp, words: string])[] = [
  [/\.deleting$/, 'Partly deleted'],
  [/^\.kept/, 'Set aside at a failover'],
  [/^\.unclear/, 'Saved before an unclear change'],
  [/^\.\.\//, 'From a cloned disk'],
  [/\.mended$/, 'Damaged parts of mended files'],
  [/\.replaced$/, 'Deleted or replaced'],
];

export function otherCopyResource(
  view: View,
  present: Present,
  copy: PointCopy | DumpCopy | DiskCopy,
): OtherCopyResource {
  if (copy.kind === 'disk') return diskResource(view, present, copy);
  if (copy.kind === 'point') return pointResource(view, copy);
  const { id, kind, addon, point, bytes, at } = copy;
  return {
    ...aboutAddon(view, addon),
    id,
    kind,
    summary: point === null ? 'Database before a restore' : `Database in restore point ${point}`,
    ...(point === null && { replaced: true }),
    dump_ending: dumpEndingOf(addon.service),
    bytes,
    created_at: isoTime(at),
  };
}

export function stuckResource(view: View, addon: Addon): OtherCopyResource {
  const { id, dump } = addon;
  const summary = `Still exists, because its copy to the trash failed: ${dump?.fault}`;
  return { ...aboutAddon(view, addon), id, kind: 'stuck', summary, created_at: dump && isoTime(dump.at) };
}

/** @param disks the folders among which to find its volumes */
export function destroyedResource(
  entry: TrashEntry,
  disks: readonly DiskCopy[],
  now: number,
): OtherCopyResource {
  const { id, name, apps, isProject, destroyedAt } = entry;
  const lost = apps.flatMap(({ addons, attachments }) =>
    [...addons.values()].filter(
      (addon) => isDumpLost(addon) && attachments.values().some((each) => each.addon === addon.id),
    ),
  );
  const except = lost.length === 0 ? '' : `, except that of ${lost.map((addon) => addon.name).join(', ')}`;
  const parts = apps.flatMap((app) => [
    // A volume on a silent host keeps its own id, so that a download fails instead of lacking it.
    ...[...app.volumes.values()].map(
      (volume) => disks.find((copy) => isLastCopy(copy, app, volume))?.id ?? volume.id,
    ),
    ...dumpsInReach(app, now).map((addon) => addon.id.slice(0, 8)),
  ]);
  return {
    ...BLANK,
    id: id.slice(0, 8),
    kind: 'app',
    apps: apps.map(refOf),
    subject: name,
    summary: `Destroyed ${isProject ? 'project' : 'app'}, with its code, config vars and data${except}`,
    created_at: isoTime(destroyedAt),
    parts,
  };
}

/** An app that can return, or is returning, would wait for these files for ever. */
export function mustBeSpare(view: View, present: Present, copy: DiskCopy): void {
  const owner = ownerOfFolder(view, copy);
  const volume = owner?.app.volumes.get(owner.volume);
  if (owner === undefined || volume === undefined || !isLastCopy(copy, owner.app, volume)) return;
  if (!isInTrash(owner.app, present.now) && !isAwaitedVolume(owner.app, volume)) return;
  throw new PlatformError(
    'conflict',
    `Cannot delete ${copy.id} alone: a restore of "${owner.app.name}" needs it`,
    {
      hint: 'It is deleted with the destroyed app. See `kith backups`',
    },
  );
}

function isLastCopy({ folder }: DiskCopy, { sparedCopies = [] }: App, volume: Volume): boolean {
  return returningPlaces(volume).some(
    ({ copy }) =>
      folder.endsWith(`${volume.id}.${copy}`) &&
      (folder.startsWith('.trash/') || sparedCopies.includes(copy)),
  );
}

function ownerOfFolder(view: View, { folder }: DiskCopy): ReturnType<typeof ownerOf> {
  return ownerOf(view, /[0-9a-f-]{36}(?=[./])/.exec(folder)?.[0] as VolumeId);
}

function diskResource(view: View, present: Present, copy: DiskCopy): OtherCopyResource {
  const { id, kind, folder, files } = copy;
  const [owner, source] = [ownerOfFolder(view, copy), sourceOfCopy(view, present, copy)];
  if (source?.kind === 'dyno') return dynoResource(view, copy, source);
  const earlier =
    owner?.app.volumes.has(owner.volume) === false
      ? 'Copy of a destroyed volume'
      : 'Earlier copy of the volume';
  const cause =
    CAUSES.find(([pattern]) => pattern.test(folder))?.[1] ??
    (source?.kind === 'destroyed' ? 'Destroyed volume' : earlier);
  const at = timeOfKept(copy) ?? copy.madeAt;
  return {
    ...BLANK,
    id,
    kind,
    apps: owner === undefined ? [] : [refOf(owner.app)],
    name: owner?.name ?? null,
    subject: owner === undefined ? copy.path : `${owner.app.name}/${owner.name}`,
    summary: cause + contentsOf(view, copy),
    host: peerRef(view, copy.peer).name,
    created_at: at === undefined ? null : isoTime(at),
    source: source?.id ?? null,
    paths: files?.paths ?? null,
    // An app's own volume may have a folder that is named like an engine.
    engine: owner?.app.destroyed === false && !owner.app.config.has(PROVIDER_VAR) ? null : copy.engine,
  };
}

function dynoResource(
  view: View,
  { id, kind, peer, trashed }: DiskCopy,
  source: DiskSource,
): OtherCopyResource {
  const { app, name, at } = source;
  const left = trashed?.isLeft === true ? trashed.lost.map(({ data }) => data) : [];
  const [holder] = holdersOf(app, name.split('.')[0] ?? '', [...(trashed?.kept ?? []), ...left]);
  return {
    ...BLANK,
    id,
    kind,
    apps: [refOf(app)],
    subject: `${app.name}/${name}`,
    summary: summaryOfTrashed(trashed),
    host: peerRef(view, peer).name,
    created_at: at === null ? null : isoTime(at),
    source: source.id,
    paths:
      trashed?.kept.flatMap(({ part, databases, isWhole }) =>
        isWhole ? part : databases.map((each) => `${part}/${each}`),
      ) ?? null,
    dyno: name,
    ...(left.length > 0 && { uncopied: true }),
    ...(holder !== undefined && { volume_in_place: holder.name }),
  };
}

function contentsOf(view: View, copy: DiskCopy): string {
  if (copy.isEmpty === true) return ', empty';
  const lostMs = lostMsOfKept(view, copy);
  if (lostMs) return `, with ${preciseDuration(lostMs)} of writes that its volume lacks`;
  const { paths = [], hasMore = false } = copy.files ?? {};
  if (paths.length === 0) return '';
  // An app chooses these names, and a terminal shows them.
  const shown = paths
    .slice(0, PATHS_SHOWN_MAX)
    .join(', ')
    .replaceAll(/\p{Cc}/gu, '?');
  return `: ${shown}${hasMore || paths.length > PATHS_SHOWN_MAX ? ' and more' : ''}`;
}

function pointResource(view: View, copy: PointCopy): OtherCopyResource {
  const { id, kind, shares } = copy;
  const volumes = shares.flatMap(({ app, point }) =>
    point.volumes.flatMap(({ backup, run }): readonly { id: string; bytes: number }[] => {
      const snapshot = findSnapshot(view, run);
      if (snapshot !== undefined) return [{ id: shortBackupId(snapshot.run), bytes: snapshot.file.bytes }];
      // A deleted backup stays a part, so that a download fails instead of lacking it.
      const id = run?.slice(0, 8) ?? backup;
      return id === null ? [] : [{ id, bytes: (backup && app.backups.get(backup)?.bytes) ?? 0 }];
    }),
  );
  const parts = [...volumes, ...dumpsOf(copy)];
  const point = shares[0]?.point;
  const versions = shares.flatMap(({ app, point: { release: id } }) => {
    const release = id === null ? undefined : app.releases.get(id);
    return release?.slug?.origin ? imageVersion(release.slug.origin) : (release?.label ?? []);
  });
  const title = versions.length === 0 ? 'Restore point' : `Restore point of ${versions.join(', ')}`;
  return {
    ...BLANK,
    id,
    kind,
    apps: shares.map(({ app }) => refOf(app)),
    subject: shares.map(({ app }) => app.name).join(', '),
    summary: `${title}${point === undefined || point.reason === 'manual' ? '' : ` ${describePoint(point).toLowerCase()}`}`,
    bytes: parts.reduce((sum, { bytes }) => sum + bytes, 0),
    created_at: point === undefined ? null : isoTime(point.at),
    parts: parts.map((part) => part.id),
  };
}

function aboutAddon(
  view: View,
  { app: id, name }: Addon,
): Omit<OtherCopyResource, 'id' | 'kind' | 'summary' | 'created_at'> {
  const app = view.apps.get(id);
  return { ...BLANK, apps: app === undefined ? [] : [refOf(app)], name, subject: `${app?.name}/${name}` };
}

function refOf(app: App): OtherCopyResource['apps'][number] {
  return { ...appRef(app), destroyed: app.destroyed };
}
