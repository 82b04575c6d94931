import { z } from 'zod';
import { volumePathShape } from '../../../../src/api/endpoints/backups.ts';
import { rawPathShape } from '../../../../src/api/endpoints/files.ts';
import { SKIP_REASONS } from '../../../../src/api/files/restore-tally.ts';
import { folderSnapshotShape } from '../../../../src/ledger/backups/backup-bodies.ts';
import { anyReply, type PeerService } from '../../../lib/peer-service/service.ts';
import { LOOK_UP_PATHS_MAX } from '../browsing/file-service.ts';

const name = z.string();
const request = z.discriminatedUnion('do', [
  z.object({ do: z.literal('check'), name }),
  z.object({ do: z.literal('progress'), name }),
  z.object({ do: z.literal('lookUp'), name, paths: z.array(rawPathShape).max(LOOK_UP_PATHS_MAX) }),
  z.object({
    do: z.literal('read'),
    name,
    schedule: z.string(),
    repository: z.string(),
    choice: z.string(),
    parent: folderSnapshotShape.nullable(),
    expectedBytes: z.number(),
  }),
  z.object({
    do: z.literal('restore'),
    name,
    snapshot: z.string(),
    path: volumePathShape.nullable(),
    overwrites: z.boolean(),
  }),
]);

export type FolderRequest = z.infer<typeof request>;
export type ReadOrder = Extract<FolderRequest, { do: 'read' }>;

export const folderService: PeerService<FolderRequest> = { name: 'folder-backup', request, reply: anyReply };

export const readingReply = z.object({
  snapshot: folderSnapshotShape.nullable(),
  faults: z.array(z.string()),
});
export type FolderReading = z.infer<typeof readingReply>;

export const restoreReply = z.object({
  added: z.number(),
  replaced: z.number(),
  bytes: z.number(),
  skipped: z.array(z.object({ path: z.string(), reason: z.enum(SKIP_REASONS) })).default([]),
  failed: z.number().default(0),
  warnings: z.array(z.string()),
});

export const progressReply = z
  .object({ doneBytes: z.number(), totalBytes: z.number().nullable(), elapsedMs: z.number() })
  .nullable();
