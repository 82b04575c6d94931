/*
 * A source's id says where its files are, so any peer finds it with the ledger alone:
 * `volume.VOLUME`, `backup.COPY` (with `.VOLUME` or `.folder.NAME` in a backup of the cluster),
 * `trash.PEER.FOLDER` (with `.PART` for one folder of a dyno's data), `kept.PEER.FOLDER`,
 * `unclear.PEER.VOLUME.ROUND` or `copied.PEER.SUFFIX.FOLDER`.
 */
import { PROVIDER_VAR } from '../../lib/databases/servers.ts';
import type { PeerId, VolumeId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { copiesOf, isSaved, type Present, scheduledCopy } from '../../ledger/backups/copies.ts';
import type { DiskCopy, SavedCopy } from '../../ledger/backups/copy-types.ts';
import { backupTargetText } from '../../ledger/backups/describe-backup.ts';
import { type FolderBackup, folderBackups } from '../../ledger/backups/folder-backups.ts';
import { snapshotsOf } from '../../ledger/backups/snapshots.ts';
import type { View } from '../../ledger/view.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { type Caller, isAllowed, mustBeAllowed, mustHaveRole } from '../access.ts';
import { appRef, liveApps } from '../app.ts';
import { isCopyForAdmins } from '../data/copy-access.ts';
import { appsOfFolder } from '../data/folder.ts';
import { peerRef } from '../peer-names.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import type { FileSourceResource } from './file-types.ts';
import { COPY_FILES, dynoCopyFolder, parseDynoCopy } from '../../lib/names/dyno-copy.ts';

type Common = { readonly id: string; readonly app: App; readonly name: string; readonly at: number | null };
export type BackupSource = Omit<Common, 'app'> & {
  readonly kind: 'backup';
  /** Null for a host folder. `name` is then the folder's. */
  readonly app: App | null;
  readonly copy: Exclude<SavedCopy, { kind: 'trash' }>;
  /** Set in a backup of the cluster. */
  readonly volume: VolumeId | null;
  /** For a host folder, the mounts inside it that the backup lacks. */
  readonly lostMounts?: readonly string[];
};
export type DiskSource = Common & {
  readonly kind: Exclude<FileSourceResource['kind'], 'backup'>;
  /** Empty for the data of a dyno. */
  readonly volume: VolumeId;
  readonly peer: PeerId;
  /** Relative to `volumes/` in that peer's data directory. */
  readonly folder: string;
};
export type FileSource = BackupSource | DiskSource;

/** Programs rely on every source having an app. */
const NO_APP = { id: '', name: '', destroyed: false } as FileSourceResource['app'];

const SET_ASIDE =
  /^(trash|kept)\.(\w+)\.((?:\d{8}T\d{6}|\d+)-([0-9a-f-]{36})\.(replaced|[0-9a-f]{16}(?:\.follower)?))$/;
const OF_DYNO = /^trash\.(\w+)\.([\w.-]+?\.[0-9a-f]{10}\.(?:dyno|one-off))(?:\.(\w[\w-]*))?$/;
const UNCLEAR = /^unclear\.(?<peer>\w+)\.(?<volume>[0-9a-f-]{36})\.(?<end>\w+)$/;
const COPIED = /^copied\.(?<peer>\w+)\.(?<suffix>\w+)\.(?<volume>[0-9a-f-]{36})\.(?<end>[0-9a-f]{16})$/;

/** All volumes and their backups. Only the hosts know what is in their trash. */
export function recordedSources(view: View, present: Present): readonly FileSource[] {
  return [
    ...volumeSources(view),
    ...copiesOf(view, null, present)
      .filter(isSaved)
      .flatMap((copy) => sourcesIn(view, copy)),
    ...folderBackups(view, null).map(folderSource),
  ];
}

function folderSource(backup: FolderBackup): BackupSource {
  const { name, lostMounts } = backup.snapshot;
  const copy = scheduledCopy(backup);
  return {
    id: `backup.${copy.id}.folder.${name}`,
    kind: 'backup',
    app: null,
    name,
    at: copy.at,
    copy,
    volume: null,
    ...(lostMounts && { lostMounts: lostMounts.map(({ path }) => path) }),
  };
}

export function findFileSource(view: View, present: Present, id: string): FileSource | undefined {
  if (id.startsWith('volume.')) return volumeSources(view).find((each) => each.id === id);
  if (id.startsWith('backup.')) return recordedSources(view, present).find((each) => each.id === id);
  if (UNCLEAR.test(id) || COPIED.test(id)) return undatedSource(view, id);
  if (OF_DYNO.test(id)) return dynoSource(view, id);
  const [, place, peer, folder = '', volume, end] = SET_ASIDE.exec(id) ?? [];
  const owner = ownerOf(view, volume as VolumeId);
  if (owner === undefined) return undefined;
  const isLast = owner.app.destroyed && owner.app.volumes.get(owner.volume)?.place.copy === end;
  const whole = isLast ? 'destroyed' : 'trash';
  const kind = place === 'kept' ? 'kept' : end === 'replaced' ? 'replaced' : whole;
  return {
    id,
    kind,
    ...owner,
    at: timeOfFolder(folder),
    peer: peer as PeerId,
    folder: `.${place}/${folder}`,
  };
}

/** Undefined if the copy has no files that can go back into a volume. */
export function sourceOfCopy(view: View, present: Present, copy: DiskCopy): DiskSource | undefined {
  const source = findFileSource(view, present, sourceIdOf(copy));
  return source?.kind === 'backup' ? undefined : source;
}

export function sourceIdOf({ peer, folder }: Pick<DiskCopy, 'peer' | 'folder'>): string {
  const [place, ...names] = folder.replace('../volumes.copied-', '.copied/').slice(1).split('/');
  return [place, peer, ...names].join('.');
}

function dynoSource(view: View, id: string): DiskSource | undefined {
  const [, peer, folder = '', part] = OF_DYNO.exec(id) ?? [];
  const copy = parseDynoCopy(folder);
  const app = copy === null ? undefined : view.apps.get(copy.app);
  // The rights come from the app in the name, so the name must be nothing else.
  if (copy === null || app === undefined || dynoCopyFolder(copy) !== folder || part === 'deleting')
    return undefined;
  const files = `.trash/${folder}/${COPY_FILES}`;
  return {
    id,
    kind: 'dyno',
    app,
    name: `${copy.type}.${copy.index}`,
    at: copy.at,
    volume: '' as VolumeId,
    peer: peer as PeerId,
    folder: part === undefined ? files : `${files}/${part}`,
  };
}

/** One folder of a dyno's data, which a volume can take as a whole. */
export function partSource(source: DiskSource, part: string): DiskSource {
  return { ...source, id: `${source.id}.${part}`, folder: `${source.folder}/${part}` };
}

function undatedSource(view: View, id: string): DiskSource | undefined {
  const { peer, suffix, volume, end } = (UNCLEAR.exec(id) ?? COPIED.exec(id))?.groups ?? {};
  const owner = ownerOf(view, volume as VolumeId);
  if (owner === undefined) return undefined;
  const common = { id, ...owner, at: null, peer: peer as PeerId };
  return suffix === undefined
    ? { ...common, kind: 'unclear', folder: `.unclear/${volume}/${end}` }
    : { ...common, kind: 'copied', folder: `../volumes.copied-${suffix}/${volume}.${end}` };
}

/** In wall ms. The agent names a folder with that number, and a database server with `20260102T030405` in UTC. */
export function timeOfFolder(name: string): number | null {
  const time = /^(\d{8}T\d{6}|\d{13})-/.exec(name)?.[1];
  if (time === undefined) return null;
  return Number(time) || Date.parse(time.replace(/(....)(..)(..T..)(..)(..)/, '$1-$2-$3:$4:$5Z')) || null;
}

/** Nothing records whether a destroyed app equalled root. */
export function isForAdmins(source: FileSource): boolean {
  if (source.app === null || source.kind === 'unclear' || source.kind === 'copied') return true;
  return source.app.destroyed || (source.kind === 'backup' && isCopyForAdmins(source.copy, source.app));
}

export function mayBrowse(view: View, caller: Caller, source: FileSource): boolean {
  if (source.app === null) return caller.role === 'admin';
  return isAllowed(view, caller, 'operate', source.app) && (caller.role === 'admin' || !isForAdmins(source));
}

/** @throws PlatformError `forbidden` */
export function mustBeAllowedSource(view: View, caller: Caller, source: FileSource): void {
  if (isForAdmins(source)) mustHaveRole(view, caller, 'admin');
  if (source.app !== null) mustBeAllowed(view, caller, 'operate', source.app);
}

export function fileSourceResource(view: View, source: FileSource): FileSourceResource {
  const { id, kind, name, at } = source;
  const app = source.app ?? appsOfFolder(view, name)[0];
  return {
    id,
    kind,
    app: app === undefined ? NO_APP : { ...appRef(app), destroyed: app.destroyed },
    volume: name,
    ...(source.app === null && { host_folder: name }),
    ...(source.kind === 'backup' && source.lostMounts && { missing_mounts: source.lostMounts }),
    location:
      source.kind === 'backup'
        ? backupTargetText(view, source.copy.location)
        : peerRef(view, source.peer).name,
    created_at: at === null ? null : isoTime(at),
    database_server: source.app?.config.has(PROVIDER_VAR) ?? false,
  };
}

function volumeSources(view: View): readonly DiskSource[] {
  return liveApps(view).flatMap((app) =>
    [...app.volumes.values()].map(({ id, name, place }): DiskSource => ({
      id: `volume.${id}`,
      kind: 'volume',
      app,
      name,
      at: null,
      volume: id,
      peer: writerOf({ place }),
      folder: `${id}.${place.copy}`,
    })),
  );
}

function sourcesIn(view: View, copy: SavedCopy): readonly BackupSource[] {
  const { subject, at } = copy;
  if (copy.kind === 'trash' || subject.type === 'database') return [];
  const common = { id: `backup.${copy.id}`, kind: 'backup', copy, at } as const;
  if (subject.type === 'volume') {
    const app = view.apps.get(subject.app);
    return app === undefined ? [] : [{ ...common, app, name: subject.name, volume: null }];
  }
  if (copy.kind !== 'scheduled') return [];
  const { without = [], snapshots } = copy.stored.file;
  // The ledger names the volumes that restic saved, but not those in an archive.
  const likely = [...view.apps.values()]
    .filter((app) => !app.destroyed || app.updatedAt > at)
    .flatMap((app) => [...app.volumes.values()])
    .flatMap(({ id, createdAt }) => (createdAt > at || without.includes(id) ? [] : id));
  const saved = snapshots?.list.flatMap(({ volume }) => volume ?? []) ?? [];
  return [...new Set([...saved, ...likely])].flatMap((volume) => {
    const owner = ownerOf(view, volume);
    const savedAt = snapshotsOf(copy.stored, volume)[0]?.run.at ?? at;
    return owner === undefined ? [] : { ...common, ...owner, id: `${common.id}.${volume}`, at: savedAt };
  });
}

export function ownerOf(
  { apps }: View,
  volume: VolumeId,
): Pick<DiskSource, 'app' | 'name' | 'volume'> | undefined {
  for (const app of apps.values()) {
    const name = app.volumes.get(volume)?.name ?? app.destroyedVolumes.get(volume);
    if (name !== undefined) return { app, name, volume };
  }
  return undefined;
}
