/*
 * Chooses among the backups in a target, so that no row names a missing file:
 *
 * 1. Files come from their newest backup.
 * 2. A database comes from its newest source that is not newer than the files that it may name.
 * 3. Files that were deleted after that time come back from the backups just before and after it, and from between them.
 */
import type { Period } from '../wal-history/span-types.ts';
import type { VolumeId } from '../../ids.ts';
import type { Addon } from '../../ledger/addons/addon-types.ts';
import { scheduledCopy } from '../../ledger/backups/copies.ts';
import { isSamePlace, shortBackupId } from '../../ledger/backups/describe-backup.ts';
import { snapshotsOf } from '../../ledger/backups/snapshots.ts';
import { type StoredBackup, storedBackups } from '../../ledger/backups/stored-backups.ts';
import type { View } from '../../ledger/view.ts';
import {
  type DatabaseRecovery,
  FROM_HISTORY,
  type RecoveryPlan,
  type UsedBackup,
} from '../../ledger/volumes/recovery-types.ts';
import { dumpedBy } from './backup-names.ts';
import {
  type ServerServices,
  addonsOfService,
  filesNamedBy,
  filesNamedIn,
  holdsRows,
} from './named-files.ts';
import { type AppVolume, allVolumes, isAmong } from './obstacles.ts';
import { restoredNote } from './recovery-notes.ts';
import { isServerVolume } from './restic-rules.ts';
import { standsFor } from '../../ledger/apps/trash/heirs.ts';
import { isPointSchedule } from '../../ledger/backups/point-schedules.ts';
import { ENGINES, hasDumpBackups } from '../../lib/databases/engines.ts';

export type RestoreSources = {
  readonly view: View;
  readonly servers: ServerServices;
  /** All in the target, newest first. */
  readonly backups: readonly StoredBackup[];
  /** The backup that has the ledger, and the volumes in its archive. */
  readonly own: StoredBackup;
  readonly inline: ReadonlyMap<VolumeId, unknown>;
  /** Of the PostgreSQL server. */
  readonly history: readonly Period[];
  /** If false, other backups only supply what `own` lacks. */
  readonly wantsNewest: boolean;
  /** By `sourceKey`. */
  readonly unusable: ReadonlySet<string>;
};

/** `files` is null for a server that starts empty. `earlier` supply deleted files. */
export type VolumeRestore = AppVolume & {
  readonly files: StoredBackup | null;
  readonly earlier: readonly StoredBackup[];
};

export type RestorePlan = {
  readonly volumes: readonly VolumeRestore[];
  readonly recoveries: ReadonlyMap<string, RecoveryPlan>;
  readonly notes: readonly string[];
};

type Source = UsedBackup & { readonly backup: StoredBackup; readonly isOwn: boolean };
type Chosen = ReadonlyMap<VolumeId, Source | undefined>;
/** One database as it is restored, and the volumes whose files it may name. */
type Rows = {
  readonly name: string;
  readonly at: number;
  readonly isOwn: boolean;
  readonly named: readonly AppVolume[];
};

/** A snapshot from before format 12 tells only when restic started, which is after the instant of its files. */
const RESTIC_START_MS = 10_000;

export function planRestore(sources: RestoreSources): RestorePlan {
  const { view, servers, wantsNewest } = sources;
  const all = allVolumes(view).toSorted((a, b) => Number(holdsRows(a)) - Number(holdsRows(b)));
  const chosen = new Map<VolumeId, Source | undefined>();
  const recoveries = new Map<string, RecoveryPlan>();
  const rows: Rows[] = [];
  const notes: string[] = [];
  for (const owned of all) {
    const { app, volume } = owned;
    const name = `volume "${volume.name}" of "${app.name}"`;
    const [offered, named] = [sourcesOf(sources, owned), filesNamedIn(view, servers, owned)];
    const source =
      offered.find(({ isOwn }) => isOwn && !wantsNewest) ??
      offered.find(({ isOwn, at }) => isOwn || at <= filesAt(chosen, named)) ??
      offered[0];
    chosen.set(volume.id, source);
    if (source?.isOwn === false) notes.push(restoredNote(owned, source));
    if (offered[0] !== undefined && offered[0] !== source)
      notes.push(newerNote(name, offered[0], named, app.name));
    const service = servers.get(app.id);
    if (!isServerVolume(owned) || !hasDumpBackups(service)) {
      if (source !== undefined) rows.push({ ...source, name, named });
      continue;
    }
    const plans = addonsOfService(view, service).map((addon) => planDatabase(sources, chosen, source, addon));
    rows.push(...plans.map((each) => each.rows));
    notes.push(...plans.flatMap((each) => each.notes));
    const databases = plans.map((each) => each.recovery);
    if (source?.isOwn === false || databases.some(({ dump }) => dump !== null))
      recoveries.set(volume.id, {
        files: source === undefined ? null : { id: source.id, at: source.at },
        databases,
      });
  }
  for (const { name, at, named } of rows)
    if (at > filesAt(chosen, named))
      notes.push(
        `The ${name} is newer than its app's files of ${isoTime(filesAt(chosen, named))}, so its latest rows may name missing files`,
      );
  const volumes = all.flatMap((owned): VolumeRestore[] => {
    const source = chosen.get(owned.volume.id);
    if (source === undefined)
      return recoveries.has(owned.volume.id) ? [{ ...owned, files: null, earlier: [] }] : [];
    return [{ ...owned, files: source.backup, earlier: earlierBackups(sources, owned, source, rows) }];
  });
  return { volumes, recoveries, notes };
}

export function sourceKey(volume: VolumeId, { file }: StoredBackup): string {
  return `${volume} ${file.sha256}`;
}

/** The other backups of a volume in the same target, from before `files`. Newest first. */
export function olderBackups(view: View, owned: AppVolume, files: StoredBackup): readonly StoredBackup[] {
  const backups = storedBackups(view).filter(
    ({ schedule }) => isSamePlace(schedule.target, files.schedule.target) && !isPointSchedule(schedule),
  );
  const all = sourcesOf({ backups, own: files, inline: new Map(), unusable: new Set() }, owned).map(
    ({ backup }) => backup,
  );
  return all.slice(all.findIndex(({ file }) => file.sha256 === files.file.sha256) + 1);
}

function planDatabase(
  { view, backups, history, wantsNewest }: RestoreSources,
  chosen: Chosen,
  server: Source | undefined,
  addon: Addon,
): { readonly recovery: DatabaseRecovery; readonly rows: Rows; readonly notes: readonly string[] } {
  const named = filesNamedBy(view, [addon]);
  const dumps = backups.filter(
    ({ schedule: { subject } }) => subject.type === 'database' && standsFor(view, addon.id, subject),
  );
  const newestUntil = (limit: number): UsedBackup | undefined =>
    [
      ...dumps
        .filter((dump) => dumpedBy(dump) <= limit)
        .map(({ run }) => ({ id: shortBackupId(run), at: run.at })),
      ...(addon.service === ENGINES.postgresql.provider ? history : [])
        .filter(({ from }) => from <= limit)
        .map(({ to }) => ({ id: FROM_HISTORY, at: Math.floor(Math.min(to, limit)) }))
        .filter(({ at }) => at > addon.createdAt),
    ].sort((a, b) => b.at - a.at)[0];
  const limit = filesAt(chosen, named);
  const [fitting, newest] = [newestUntil(limit), newestUntil(Infinity)];
  const isTakenTogether =
    server?.isOwn === true &&
    named.some(({ volume }) => chosen.get(volume.id)?.isOwn === true) &&
    server.at <= limit;
  const isBetter = ({ at }: UsedBackup): boolean =>
    server === undefined || (wantsNewest && !isTakenTogether && (at > server.at || server.at > limit));
  const best = fitting ?? (server === undefined ? newest : undefined);
  const dump = best !== undefined && isBetter(best) ? best : null;
  const [name, at] = [`database "${addon.name}"`, dump?.at ?? server?.at ?? 0];
  const unused = [newest, server].find((each) => each !== undefined && each.at > at);
  return {
    recovery: { addon: addon.id, dump, stage: 'waiting' },
    rows: { name, at, named, isOwn: dump === null && server?.isOwn === true },
    notes: unused === undefined ? [] : [newerNote(name, unused, named, view.apps.get(addon.app)?.name ?? '')],
  };
}

/** Newest first. */
function sourcesOf(
  { backups, own, inline, unusable }: Pick<RestoreSources, 'backups' | 'own' | 'inline' | 'unusable'>,
  owned: AppVolume,
): readonly Source[] {
  const { id } = owned.volume;
  return backups
    .flatMap((whole): readonly Source[] => {
      const { subject } = whole.schedule;
      const about = { id: shortBackupId(whole.run), isOwn: whole === own };
      if (subject.type !== 'cluster')
        return subject.type === 'volume' && isAmong(owned, [subject])
          ? [{ ...about, backup: whole, at: scheduledCopy(whole).at }]
          : [];
      const snapshots = snapshotsOf(whole, id);
      const mayHold = whole === own ? inline.has(id) : whole.file.without?.includes(id) !== true;
      return (snapshots.length === 0 && mayHold ? [whole] : snapshots).map((backup) => ({
        ...about,
        backup,
        at: backup.run.at,
      }));
    })
    .filter(({ backup }) => !unusable.has(sourceKey(id, backup)))
    .sort((a, b) => b.at - a.at);
}

function earlierBackups(
  sources: RestoreSources,
  owned: AppVolume,
  files: Source,
  rows: readonly Rows[],
): readonly StoredBackup[] {
  // An uploaded archive cannot be read again.
  if (files.backup === sources.own && !sources.wantsNewest) return [];
  const older = sourcesOf(sources, owned).filter(({ at }) => at < files.at);
  const needed = rows
    .filter(
      ({ at, named }) =>
        at > 0 && at <= files.at && named.some(({ volume }) => volume.id === owned.volume.id),
    )
    .flatMap(({ at, isOwn }) => {
      const together = older.filter((each) => each.isOwn);
      if (isOwn && (files.isOwn || together.length > 0)) return together;
      return [older.findLast((each) => each.at >= at), older.find((each) => each.at < at)];
    });
  return older
    .filter((each) => needed.includes(each))
    .flatMap(({ backup }) => [...shortLivedAfter(sources, owned.volume.id, backup), backup]);
}

/** The partial snapshot that follows the first reading in a backup of the cluster. */
function shortLivedAfter(
  { backups, unusable }: RestoreSources,
  volume: VolumeId,
  { run, file }: StoredBackup,
): readonly StoredBackup[] {
  return backups
    .filter((whole) => whole.run.id === run.id && snapshotsOf(whole, volume)[1]?.file.sha256 === file.sha256)
    .flatMap((whole) => snapshotsOf(whole, volume, 'between'))
    .filter((each) => !unusable.has(sourceKey(volume, each)));
}

/** The time of the oldest of these volumes. */
function filesAt(chosen: Chosen, named: readonly AppVolume[]): number {
  return Math.min(...named.map(({ volume }) => instantOf(chosen.get(volume.id))));
}

function instantOf(source: Source | undefined): number {
  if (source === undefined) return Infinity;
  const { restic } = source.backup.file;
  return restic !== undefined && restic.treeAt === undefined ? source.at - RESTIC_START_MS : source.at;
}

function newerNote(name: string, { id, at }: UsedBackup, named: readonly AppVolume[], app: string): string {
  const command =
    id === FROM_HISTORY
      ? `pg:rollback --to ${new Date(at).toISOString()} --in-place -a ${app}`
      : `backups:restore ${id}`;
  return `The target also has the ${name} as of ${isoTime(at)}${named.length > 0 ? ', whose rows may name missing files' : ''}. To load it, run \`kith ${command}\``;
}

function isoTime(at: number): string {
  return new Date(at).toISOString().replace(/\.\d+/, '');
}
