import { z } from 'zod';
import { del, get, json, post, put } from '../endpoint.ts';
import { clearable, consentFields, label } from '../fields.ts';
import { PASSPHRASE_LENGTH_MIN } from '../data/backup.ts';
import type { Warned } from '../data/volume.ts';
import type {
  BackupResource,
  BackupScheduleResource,
  HostRecoveryPreviewResource,
  HostRecoveryResource,
  RecoveryResource,
  UndeletionResource,
} from '../data/backup.ts';
import type { CopyResource, RecoveryPreviewResource, RunningBackupResource } from '../data/copy.ts';
import type { ProofResource } from '../data/proof.ts';
import type { OtherCopiesResource, OtherCopyResource } from '../data/other-copy-types.ts';
import type { RunningRestoreResource } from '../data/running-restore.ts';

export const passphraseShape = z
  .string()
  .min(PASSPHRASE_LENGTH_MIN, `must have at least ${PASSPHRASE_LENGTH_MIN} characters`)
  .max(1_000);

const subject = z.discriminatedUnion('type', [
  z.object({ type: z.literal('cluster') }),
  z.object({ type: z.literal(['volume', 'database']), app: label(200), name: label(300) }),
]);
const url = label(1_000).refine(
  (text) => /^https?:\/\/[^@?#]+$/.test(text) && URL.canParse(text),
  'must look like https://HOST/BUCKET/PREFIX, without credentials or a query',
);
export const targetShape = z.discriminatedUnion('type', [
  z.object({ type: z.literal('peer'), peer: label(200) }),
  z.object({
    type: z.literal('directory'),
    peer: label(200).nullish(),
    path: label(1_000).refine((path) => path.startsWith('/'), 'must be an absolute path'),
  }),
  z.object({
    type: z.literal('s3'),
    url,
    region: label(100).optional(),
    access_key_id: label(200),
    secret_access_key: label(1_000),
  }),
]);
const backupTarget = z.discriminatedUnion('type', [
  ...targetShape.options,
  z.object({ type: z.literal('site'), site: label(200) }),
]);
/** An omitted setting keeps its value. Null or an empty value restores its default. */
const schedule = z.object({
  subject,
  target: backupTarget,
  cron: clearable(label(200)),
  time_zone: clearable(label(100)),
  /** The default of `time_zone`, which is otherwise UTC. */
  default_time_zone: label(100).optional(),
  keep: clearable(z.number().int().min(1).max(1_000)),
  /** With true, a change that would delete backups is refused. */
  keeps_backups: z.boolean().optional(),
  passphrase: clearable(passphraseShape),
  engine: clearable(z.enum(['restic', 'archive', 'auto'])),
  without: clearable(z.array(z.object({ app: label(200), name: label(300) })).max(100)),
});
const restore = z.object({
  into: z.object({ app: label(200), name: label(300) }).nullish(),
  /** With false, a database keeps the tables that the backup lacks. */
  reset: z.boolean().optional(),
  /** Restores only these tables of a database, and keeps all others. */
  tables: z.array(label(300)).min(1).max(1_000).optional(),
  /** With false, a database's present data is not saved first. */
  trash: z.boolean().optional(),
  /** With true, another app's database server gets the files, with their passwords, instead of SQL. */
  files: z.boolean().optional(),
});
/** A file or folder below a volume's root. The result has no empty, `.` or `..` parts. */
export const volumePathShape = z
  .string()
  .max(4_000)
  .transform((text) =>
    text
      .split('/')
      .filter((name) => name !== '' && name !== '.')
      .join('/'),
  )
  .refine(
    (path) => path !== '' && !path.includes('\0') && !path.split('/').includes('..'),
    'must name a file or folder in the volume, without ".."',
  );
const recover = z.object({
  peer: label(200).nullish(),
  backup: label(100).nullish(),
  replaces: label(200).nullish(),
  ...consentFields,
});
const longText = z.string().max(5_000);
const restoreOptions = z.object({
  source: longText.optional(),
  rehearsal: z.boolean().optional(),
  partial: z.boolean().default(false),
});
/** `path` is where the client has the file. */
export const uploadOptionsShape = restoreOptions.extend({ path: longText.optional() });

export const backupEndpoints = {
  schedules: get('/kith/backup-schedules', {
    title: 'List backup schedules',
    needs: 'user',
    result: json<readonly BackupScheduleResource[]>(),
  }),
  schedule: post('/kith/backup-schedules', {
    title: 'Create or update a backup schedule',
    needs: 'admin',
    body: schedule,
    result: json<BackupScheduleResource>(),
  }),
  unschedule: del('/kith/backup-schedules/:schedule', {
    title: 'End a backup schedule',
    needs: 'admin',
    result: json<BackupScheduleResource>(),
  }),
  run: post('/kith/backup-schedules/:schedule/backups', {
    title: 'Run a backup schedule now',
    needs: 'admin',
    result: json<BackupResource>(),
  }),
  prove: post('/kith/backup-schedules/:schedule/proofs', {
    title: "Test a restore of a schedule's newest backup",
    needs: 'admin',
    result: json<readonly ProofResource[]>(),
  }),
  cancel: post('/kith/backup-schedules/:schedule/cancel', {
    title: 'Cancel a running backup',
    needs: 'admin',
    status: 200,
    result: json<{ readonly cancelled: boolean }>(),
  }),
  list: get('/kith/backups', {
    title: 'List scheduled backups',
    needs: 'user',
    result: json<readonly BackupResource[]>(),
  }),
  download: get('/kith/backups/:backup/file', { title: 'Download a backup', needs: 'admin', isStream: true }),
  restore: post('/kith/backups/:backup/restore', {
    title: 'Restore a database or volume from a backup',
    needs: 'admin',
    body: restore,
    status: 200,
    result: json<(BackupResource | CopyResource | OtherCopyResource) & Warned>(),
  }),
  destroy: del('/kith/backups/:backup', {
    title: 'Delete a backup',
    needs: 'admin',
    result: json<BackupResource | CopyResource | OtherCopyResource>(),
  }),
  undelete: post('/kith/backup-sites/:site/undelete', {
    title: 'Bring back the deleted backups that a backup site still keeps',
    needs: 'admin',
    status: 200,
    result: json<UndeletionResource>(),
  }),
  copies: get('/kith/copies', {
    title: 'List backups and live copies',
    needs: 'user',
    result: json<readonly CopyResource[]>(),
  }),
  otherCopies: get('/kith/copies/others', {
    title: 'List restore points, the trash and kept data',
    needs: 'user',
    result: json<OtherCopiesResource>(),
  }),
  running: get('/kith/running-backups', {
    title: 'List running backups',
    needs: 'user',
    result: json<readonly RunningBackupResource[]>(),
  }),
  runningRestores: get('/kith/running-restores', {
    title: 'List the volumes that are being fetched from backups',
    needs: 'user',
    result: json<readonly RunningRestoreResource[]>(),
  }),
  downloadCopy: get('/kith/copies/:backup/file', {
    title: 'Download a copy, or a part of it',
    needs: 'user',
    isStream: true,
    isProtected: true,
  }),
  restoreCopy: post('/kith/copies/:backup/restore', {
    title: 'Restore a database, volume, file or folder from a copy',
    needs: 'user',
    body: restore.extend({ path: volumePathShape.nullish() }),
    status: 200,
    result: json<(CopyResource | OtherCopyResource) & Warned>(),
  }),
  previewRecovery: get('/kith/apps/:app/volumes/:volume/recover', {
    title: 'Show what the recovery of a volume would lose',
    needs: 'operate',
    result: json<RecoveryPreviewResource>(),
  }),
  recover: post('/kith/apps/:app/volumes/:volume/recover', {
    title: "Recover a dead host's volume",
    needs: 'operate',
    body: recover,
    status: 200,
    result: json<RecoveryResource>(),
  }),
  previewHostRecovery: get('/kith/peers/:peer/recover', {
    title: "Show what the takeover of a silent host's data would lose",
    needs: 'admin',
    result: json<HostRecoveryPreviewResource>(),
  }),
  recoverHost: post('/kith/peers/:peer/recover', {
    title: "Let the live copies and followers of a silent host's data take over now",
    needs: 'admin',
    body: z.object(consentFields),
    status: 200,
    result: json<HostRecoveryResource>(),
  }),
  backUpCluster: get('/kith/cluster/backup', {
    title: 'Download a sealed backup of the cluster',
    needs: 'admin',
    isStream: true,
  }),
  restoreTarget: post('/kith/cluster/restore', {
    title: 'Restore a cluster on a new host from a directory, bucket or backup site',
    needs: 'admin',
    body: restoreOptions.extend({
      target: backupTarget,
      name: label(300).optional(),
      passphrase: passphraseShape,
    }),
    status: 200,
    result: json<RecoveryResource>(),
  }),
  restoreStep: get('/kith/cluster/restore', {
    title: 'Show what the restore of a cluster is doing',
    needs: 'admin',
    result: json<{ readonly step: string | null }>(),
  }),
  finishRestore: post('/kith/cluster/restore/finish', {
    title: 'Wait until a restored cluster has all its data',
    needs: 'admin',
    body: z.object({ source: longText, partial: z.boolean().optional() }),
    status: 200,
    result: json<RecoveryResource>(),
  }),
  restoreCluster: put('/kith/cluster/backup', {
    title: 'Restore a cluster on a new host',
    needs: 'admin',
    result: json<RecoveryResource>(),
  }),
};
