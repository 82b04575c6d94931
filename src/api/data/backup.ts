import type {
  BackupRun,
  BackupSchedule,
  BackupSubject,
  BackupTarget,
} from '../../ledger/backups/backup-types.ts';
import {
  shortBackupId,
  hostOfTarget,
  locationOfRun,
  backupSubjectName,
  backupSubjectText,
  backupTargetText,
} from '../../ledger/backups/describe-backup.ts';
import { unsettledNote } from './unsettled-note.ts';
import type { View } from '../../ledger/view.ts';
import { type AppRef, appRef } from '../app.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { standingsOf } from '../../ledger/backups/proofs.ts';
import { type ProofResource, proofResource } from './proof.ts';
import type { PeerId } from '../../ids.ts';
import { advisedError } from '../../ledger/folders/mount-advice.ts';
import { isSpared } from '../../ledger/backups/spared-targets.ts';

/** Carries a passphrase as base64 of its UTF-8, in requests whose body is a file or absent. */
export const PASSPHRASE_HEADER = 'kith-passphrase';
/** Carries the options of an uploaded cluster's restore, as base64 of JSON. */
export const RESTORE_HEADER = 'kith-restore';
export const PASSPHRASE_LENGTH_MIN = 12;

type About = {
  readonly type: BackupSubject['type'];
  /** Null for the cluster. */
  readonly app: AppRef | null;
  /** `the cluster`, `volume data of blog`. */
  readonly subject: string;
  /** The name of the volume or database. Absent for the cluster. */
  readonly subject_name?: string;
  /** A peer's name, `PEER:/PATH`, `site:NAME` or a bucket's URL. */
  readonly location: string;
};

/** An item of `GET /kith/backups`, which lists the newest first. */
export type BackupResource = About & {
  readonly id: string;
  readonly schedule: string;
  /** A `partial` backup can be restored, but lacks some data or did not reach its target. An `unreachable` one is on a removed host, and a `missing` one is not in its place. */
  readonly status: 'succeeded' | 'partial' | 'failed' | 'unreachable' | 'missing';
  readonly error: string | null;
  /** Present if files kept changing while they were read. Only an admin gets their names. */
  readonly note?: string;
  readonly file: string | null;
  readonly bytes: number | null;
  readonly sealed: boolean;
  readonly created_at: string;
};

/** An item of `GET /kith/backup-schedules`. */
export type BackupScheduleResource = About & {
  readonly id: string;
  readonly cron: string;
  readonly time_zone: string;
  readonly keep: number;
  readonly engine: 'restic' | 'archive';
  /** The volume's name, if the subject is one. */
  readonly volume?: string;
  /** The restic repository's name in the target. */
  readonly repository?: string;
  readonly last_check?: { readonly checked_at: string; readonly error: string | null };
  /** The latest test restore of each volume or database. A failed one is listed until a later one passes. */
  readonly proofs?: readonly ProofResource[];
  /** The volumes that it leaves out, as `APP/VOLUME`. */
  readonly without?: readonly string[];
  /** Present if the cluster's policy made the schedule. */
  readonly inherited?: true;
  /** Present while nothing in its target expires, as after the restore of the cluster. */
  readonly spared?: true;
  /** For the user who has just set the schedule. */
  readonly notes?: readonly string[];
};

/** The result of recovering a volume or restoring a cluster: one sentence for each thing that the user must know. */
export type RecoveryResource = { readonly notes: readonly string[] };

/** How many files a backup site has put back, and how many backups are listed again. */
export type UndeletionResource = { readonly files: number; readonly backups: number };

export function backupResource(
  view: View,
  schedule: BackupSchedule,
  run: BackupRun,
  showsPaths: boolean = false,
): BackupResource {
  const { file, error } = run;
  const location = locationOfRun(schedule, run);
  const note = file && unsettledNote(view, file, showsPaths);
  const stored = isOnRemovedHost(view, hostOfTarget(location))
    ? 'unreachable'
    : error === null
      ? 'succeeded'
      : 'partial';
  return {
    id: shortBackupId(run),
    schedule: schedule.id,
    ...aboutBackup(view, schedule.subject, location),
    status: file === null ? 'failed' : stored,
    error: advisedError(view, run) ?? error,
    ...(note !== null && { note }),
    file: file?.name ?? null,
    bytes: file?.bytes ?? null,
    sealed: file?.passphrase != null && schedule.isForPoints !== true,
    created_at: isoTime(run.at),
  };
}

export function isOnRemovedHost({ members }: View, host: PeerId | null): boolean {
  return host !== null && members.get(host)?.state === 'removed';
}

export function backupScheduleResource(view: View, schedule: BackupSchedule): BackupScheduleResource {
  const { id, subject, target, cron, zone, keep, repository, without } = schedule;
  const check = view.backups.checks.get(id);
  const proofs = standingsOf(view, schedule).map(({ latest, failed }) =>
    proofResource(view, failed ?? latest),
  );
  return {
    id,
    ...aboutBackup(view, subject, target),
    cron,
    time_zone: zone,
    keep,
    engine: repository === undefined ? 'archive' : 'restic',
    ...(subject.type === 'volume' && { volume: subject.name }),
    ...(repository !== undefined && { repository }),
    ...(schedule.isInherited === true && { inherited: true }),
    ...(isSpared(view, target) && { spared: true }),
    ...(check !== undefined &&
      check.repository === repository && {
        last_check: { checked_at: isoTime(check.at), error: check.error },
      }),
    ...(proofs.length > 0 && { proofs }),
    ...(without !== undefined && {
      without: without.map(({ app, name }) => `${view.apps.get(app)?.name ?? app}/${name}`),
    }),
  };
}

/** A null target stands for the trash. */
export function aboutBackup(view: View, subject: BackupSubject, target: BackupTarget | null): About {
  const app = subject.type === 'cluster' ? undefined : view.apps.get(subject.app);
  return {
    type: subject.type,
    app: app === undefined ? null : appRef(app),
    subject: backupSubjectText(view, subject),
    ...(subject.type !== 'cluster' && { subject_name: backupSubjectName(view, subject) }),
    location: target === null ? 'trash' : backupTargetText(view, target),
  };
}

export type HostRecoveryPreviewResource = {
  /** What the takeover may lose, and which data it leaves out. */
  readonly warnings: readonly string[];
};

export type HostRecoveryResource = RecoveryResource & {
  /** The volumes that were not recovered. `hint` is the next step. */
  readonly failures: readonly {
    readonly app: string;
    readonly volume: string;
    readonly message: string;
    readonly hint: string;
  }[];
};
