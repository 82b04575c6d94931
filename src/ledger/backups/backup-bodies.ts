import { z } from 'zod';
import type { VolumeId } from '../../ids.ts';
import {
  addon,
  app,
  blob,
  bytes,
  count,
  matching,
  name,
  opId,
  peer,
  text,
  UUID,
  type BodySchemas,
} from '../body-fields.ts';
import { ABSENCES, type BackupBody, MEDIA } from './backup-types.ts';
import { PROOF_DATABASES_MAX, PROOF_ENGINES, PROOF_OUTCOMES, PROOF_TEXT_MAX } from './proof-types.ts';
import { innerMounts } from '../folders/folder-area.ts';
import { FOLDER_NAME_PATTERN } from '../folders/folder-types.ts';

export const BACKUP_ERROR_LENGTH_MAX = 1_000;
export const UNSETTLED_MAX = { paths: 10, length: 200 } as const;

const id = matching<string>(/^[0-9a-f]{8}$/);
const passphrase = bytes.nullable();
const proofSubjectShape = z.discriminatedUnion('type', [
  z.object({ type: z.literal('volume'), app, name }),
  z.object({ type: z.literal('database'), app, addon }),
]);
export const subjectShape = z.discriminatedUnion('type', [
  z.object({ type: z.literal('cluster') }),
  ...proofSubjectShape.options,
]);
export const backupTarget = z.discriminatedUnion('type', [
  z.object({ type: z.literal('peer'), peer }),
  z.object({ type: z.literal('directory'), peer, path: text(1_000) }),
  z.object({ type: z.literal('s3'), url: text(10_000), region: name, keyId: name, secret: bytes }),
]);
export const siteTarget = z.object({ type: z.literal('site'), name });
/** Restricted because retention deletes the file of this name. */
export const backupFileName = matching<string>(/^kith-[\w.-]{1,240}$/);
const restic = z.object({
  folder: matching<string>(/^(?!\.\.?$)[^/]{1,255}$/),
  isTar: z.boolean().optional(),
  sentBytes: count,
  treeAt: count.optional(),
  unsettled: z
    .object({ count, paths: z.array(text(UNSETTLED_MAX.length)).max(UNSETTLED_MAX.paths).readonly() })
    .optional(),
});
export const snapshotShape = z.object({
  id: blob,
  volume: matching<VolumeId>(UUID).nullable(),
  peer,
  at: count,
  bytes: count,
  restic,
});
export const folderSnapshotShape = snapshotShape.extend({
  name: matching<string>(FOLDER_NAME_PATTERN),
  choice: name,
  medium: z.enum(MEDIA).optional(),
  unread: count.optional(),
  isShrunk: z.boolean().optional(),
  mounts: innerMounts.optional(),
  lostMounts: innerMounts.optional(),
});
export const snapshotsShape = z.object({
  repository: backupFileName,
  list: z.array(snapshotShape),
  between: z.array(snapshotShape).optional(),
  ledger: snapshotShape.extend({ salt: id, sha256: blob, intactAt: count }).optional(),
  folders: z.array(folderSnapshotShape).optional(),
});
const file = z.object({
  name: backupFileName.nullable(),
  sha256: blob,
  bytes: count,
  gaps: count.optional(),
  online: z.array(z.object({ volume: name, afterMs: count })).optional(),
  without: z.array(name).optional(),
  snapshots: snapshotsShape.optional(),
  hasStandIn: z.boolean().optional(),
  isFound: z.boolean().optional(),
  isVersioned: z.boolean().optional(),
  passphrase,
});
const snapshot = file.extend({ name: backupFileName, restic });
const error = text(BACKUP_ERROR_LENGTH_MAX).nullable();
const schedule = z.object({
  id,
  subject: subjectShape,
  target: backupTarget,
  cron: name,
  zone: name,
  keep: count.min(1),
  passphrase,
  without: z.array(z.object({ app, name })).optional(),
  isEnded: z.boolean(),
  isInherited: z.literal(true).exactOptional(),
  isForPoints: z.literal(true).exactOptional(),
  isRetired: z.literal(true).exactOptional(),
  firstAt: count.exactOptional(),
});
const outcome = z.object({
  schedule: id,
  serial: count,
  attempts: count,
  point: count.optional(),
  medium: z.enum(MEDIA).exactOptional(),
  endsWithApp: z.literal(true).exactOptional(),
  peer,
  at: count,
  file: file.nullable(),
  error,
});
export const outcomeShape = outcome.extend({ file: z.union([snapshot, file]).nullable() });
const amount = z.object({ files: count, bytes: count }).nullable();
const opened = z.object({
  engine: z.enum(PROOF_ENGINES),
  path: text(PROOF_TEXT_MAX),
  outcome: z.enum(PROOF_OUTCOMES),
  detail: text(PROOF_TEXT_MAX),
});
export const findingsShape = z.object({
  outcome: z.enum(PROOF_OUTCOMES),
  error,
  restored: amount,
  sampledFrom: amount,
  databases: z.array(opened).max(PROOF_DATABASES_MAX),
  unopened: count,
});
const proof = findingsShape.extend({
  schedule: id,
  subject: proofSubjectShape,
  backup: name,
  backupAt: count,
  backupBytes: count,
  volume: matching<VolumeId>(UUID).nullable(),
  peer,
  at: count,
  misses: count,
});

export const backupBodies: BodySchemas<BackupBody> = {
  'backup.schedule': z.object({ schedule }),
  'backup.site-schedule': z.object({
    schedule: schedule.extend({
      target: siteTarget,
      passphrase: bytes,
      repository: backupFileName.optional(),
    }),
  }),
  'backup.run': z.object({ outcome }),
  'backup.forget': z.object({}),
  'backup.proof': z.object({ proof }),
  'backup.cluster-proof': z.object({ proof: proof.extend({ subject: subjectShape }) }),
  'backup.spare': z.object({ places: z.array(id) }),
  'backup.missing': z.object({
    place: id,
    runs: z.array(z.object({ id: opId, why: z.enum(ABSENCES) })),
  }),
  'restic.schedule': z.object({ schedule: schedule.extend({ repository: backupFileName }) }),
  'restic.run': z.object({ outcome: outcome.extend({ file: snapshot }) }),
  'restic.check': z.object({
    check: z.object({ schedule: id, repository: backupFileName, at: count, passed: count, error }),
  }),
};
