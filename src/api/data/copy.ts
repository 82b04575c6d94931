import { PlatformError } from '../../errors.ts';
import type { RunningBackup } from '../../interfaces/backups.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { BackupSchedule } from '../../ledger/backups/backup-types.ts';
import { isSaved, type Present } from '../../ledger/backups/copies.ts';
import type { DataCopy, FollowingCopy, RecordedCopy } from '../../ledger/backups/copy-types.ts';
import { backupSubjectText } from '../../ledger/backups/describe-backup.ts';
import type { View } from '../../ledger/view.ts';
import { CURRENT_MS, mirrorStatus } from '../../lib/reports/mirror-status.ts';
import { aboutBackup, isOnRemovedHost, type BackupResource } from './backup.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { findAddonById } from '../../ledger/addons/attachments.ts';
import { dumpEndingOf } from '../../lib/databases/engines.ts';
import { followCommand } from '../../lib/databases/servers.ts';
import { missingState } from './why-vanished.ts';

type About = Pick<BackupResource, 'type' | 'app' | 'subject' | 'subject_name' | 'location'>;

/** An item of `GET /kith/copies`, which lists the newest first. */
export type CopyResource = About & {
  readonly id: string;
  readonly kind: 'archive' | 'restic' | 'manual' | 'trash' | 'live' | 'follower' | 'history';
  readonly status: BackupResource['status'] | 'current' | 'stale' | 'copying' | 'kept';
  readonly error: string | null;
  /** For a live copy, the progress of a long round. */
  readonly bytes: number | null;
  /** The instant whose data it has, if that is known. */
  readonly created_at: string | null;
  readonly restore_command: string;
  /** For a database, the ending of its file, without the dot. */
  readonly dump_ending?: string;
};

/** An item of `GET /kith/running-backups`. */
export type RunningBackupResource = About & {
  readonly schedule: string;
  readonly done_bytes: number;
  readonly total_bytes: number | null;
  /** In a backup of the cluster, the part to which the bytes and the time apply, such as `host folder photos`. */
  readonly part?: string;
  /** At the pace so far. */
  readonly seconds_left?: number | null;
  readonly started_at: string;
};

/** What `POST …/recover` would do now. */
export type RecoveryPreviewResource = {
  readonly uses_live_copy: boolean;
  readonly losses: readonly string[];
  /** The reachable backups that the request may name, newest first. */
  readonly backups: readonly CopyResource[];
  /** A recovery has begun, so the only choice left is the backup `none`. */
  readonly unfinished: boolean;
  /** Why the recovery would fail, if that is known. */
  readonly obstacle: string | null;
};

const NOUNS = {
  scheduled: 'a backup',
  manual: 'a backup',
  trash: 'the last dump',
  dump: 'a dump',
  live: 'the live copy',
  follower: 'the follower',
  history: 'the rollback history',
} as const;

export function copyResource(view: View, present: Present, copy: RecordedCopy): CopyResource {
  const service = serviceOfCopy(view, copy);
  const common = {
    id: copy.id,
    ...aboutBackup(view, copy.subject, copy.kind === 'trash' ? null : copy.location),
    created_at: copy.at === null ? null : isoTime(copy.at),
    restore_command: restoreCommand(view, copy),
    ...(service !== null && { dump_ending: dumpEndingOf(service) }),
  };
  if (!isSaved(copy)) return { ...common, kind: copy.kind, ...followingState(view, present, copy) };
  const away = isOnRemovedHost(view, copy.peer) ? 'unreachable' : null;
  const lost = missingState(view, present.peers, copy);
  if (copy.kind !== 'scheduled')
    return {
      ...common,
      kind: copy.kind,
      status: away ?? 'succeeded',
      error: null,
      bytes: copy.bytes,
      ...lost,
    };
  const {
    run: { error },
    file: { restic, bytes },
  } = copy.stored;
  return {
    ...common,
    // Scripts know each backup of the cluster as an archive, also if its data is in a repository.
    kind: restic === undefined ? 'archive' : 'restic',
    status: away ?? (error === null ? 'succeeded' : 'partial'),
    error,
    bytes,
    ...lost,
  };
}

export function runningBackupResource(
  view: View,
  { id, subject, target }: BackupSchedule,
  { at, doneBytes, totalBytes, part, secondsLeft = null }: RunningBackup,
): RunningBackupResource {
  return {
    schedule: id,
    ...aboutBackup(view, subject, target),
    done_bytes: doneBytes,
    total_bytes: totalBytes,
    ...(part !== undefined && { part }),
    seconds_left: secondsLeft,
    started_at: isoTime(at),
  };
}

/** Undefined for a backup of the cluster. */
export function ownerOfCopy(view: View, { subject }: DataCopy): App | undefined {
  return subject.type === 'cluster' ? undefined : view.apps.get(subject.app);
}

/** The provider that has made a dump. Null for other copies. */
export function serviceOfCopy(view: View, copy: DataCopy): string | null {
  if ('addon' in copy) return copy.addon.service;
  return copy.subject.type === 'database' ? (findAddonById(view, copy.subject.addon)?.service ?? null) : null;
}

/** Refuses a copy that does not suit the request, and names the command that takes it. */
export function unsuitableCopy(view: View, copy: DataCopy, refusal: string): PlatformError {
  return new PlatformError(
    'invalid_params',
    `${refusal}: ${copy.id} is ${NOUNS[copy.kind]} of ${backupSubjectText(view, copy.subject)}`,
    {
      hint: `To use it, run \`${restoreCommand(view, copy)}\``,
    },
  );
}

/** A copy that keeps up with its volume ends only with the wish for it. */
export function undeletableCopy(view: View, copy: RecordedCopy): PlatformError {
  const app = ownerOfCopy(view, copy);
  const volume = isSaved(copy) ? undefined : app?.volumes.get(copy.volume);
  const engine = volume?.replication?.engine ?? 'postgresql';
  const ofServer =
    copy.kind === 'history' ? 'kith pg:history:destroy' : `${followCommand(engine, app ?? undefined)} --off`;
  const command =
    copy.kind === 'live' ? `kith volumes:replicate ${volume?.name} --off -a ${app?.name}` : ofServer;
  return new PlatformError(
    'invalid_params',
    `Cannot delete ${copy.id}: it is ${NOUNS[copy.kind]} of ${backupSubjectText(view, copy.subject)}`,
    {
      hint: `To end it, run \`${command}\``,
    },
  );
}

function restoreCommand(view: View, copy: DataCopy): string {
  const { id, subject } = copy;
  if (subject.type === 'cluster') return `kith backups:download ${id} -o cluster.tar.age`;
  if (isSaved(copy) || subject.type === 'database') return `kith backups:restore ${id}`;
  if (copy.kind === 'history') return 'kith help pg:rollback';
  return `kith volumes:recover ${subject.name} -a ${ownerOfCopy(view, copy)?.name}`;
}

function followingState(
  view: View,
  { peers, now }: Present,
  copy: FollowingCopy,
): Pick<CopyResource, 'status' | 'error' | 'bytes'> {
  const app = ownerOfCopy(view, copy);
  const volume = app?.volumes.get(copy.volume);
  const isAway =
    copy.peer !== null && !peers.some(({ peer, verdict }) => peer === copy.peer && verdict === 'alive');
  if (app === undefined || volume === undefined || isAway)
    return { status: 'unreachable', error: null, bytes: null };
  if (copy.kind === 'history')
    return { status: 'kept', error: view.histories.get(app.id)?.problem ?? null, bytes: null };
  const { problem: error = null, sentBytes: bytes = null } = mirrorStatus(peers, volume) ?? {};
  if (copy.at === null) return { status: 'copying', error, bytes };
  return { status: now - copy.at <= CURRENT_MS ? 'current' : 'stale', error, bytes };
}
