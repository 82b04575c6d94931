import { z } from 'zod';
import { volumePathShape } from '../../../../src/api/endpoints/backups.ts';
import {
  entryShape,
  folderQueryShape,
  rawPathShape,
  renameShape,
  uploadShape,
} from '../../../../src/api/endpoints/files.ts';
import type { AppId, VolumeId } from '../../../../src/ids.ts';
import { anyReply, type PeerService } from '../../../lib/peer-service/service.ts';
import { idShape } from '../../../lib/peer-service/shapes.ts';

/** So many of the longest paths fit into a request. */
export const LOOK_UP_PATHS_MAX = 40;
export const LOOK_UP_MS = 5_000;

const source = z.string();
const request = z.discriminatedUnion('do', [
  folderQueryShape.extend({ do: z.literal('list'), source }),
  /** The content follows the reply. */
  z.object({ do: z.enum(['read', 'pack']), source, path: folderQueryShape.shape.path }),
  /** After the reply, the client sends the content, and gets a second reply. */
  uploadShape.extend({ do: z.literal('write'), source, bytes: z.number().int().min(0) }),
  z.object({
    do: z.literal('restore'),
    source,
    path: volumePathShape.nullable(),
    into: z.object({ app: idShape<AppId>(), volume: idShape<VolumeId>() }),
  }),
  z.object({ do: z.literal('find'), source, name: z.string(), withinMs: z.number().int().min(0) }),
  z.object({ do: z.literal('lookUp'), source, paths: z.array(rawPathShape).max(LOOK_UP_PATHS_MAX) }),
  renameShape.extend({ do: z.literal('rename'), source }),
  entryShape.extend({ do: z.literal('delete'), source }),
  entryShape.extend({ do: z.literal('undelete'), source }),
]);
export type FileRequest = z.infer<typeof request>;

export const fileService: PeerService<FileRequest> = { name: 'file-browser', request, reply: anyReply };

export const contentReply = z.object({ isArchive: z.boolean(), bytes: z.number().nullable() });
export const changeReply = z.object({ warnings: z.array(z.string()) });
export const deletionReply = changeReply.extend({ trash: z.string() });
const type = z.enum(['folder', 'file', 'link', 'other']);
export const entriesReply = z.array(
  z.object({ name: z.string(), type, bytes: z.number().optional(), modifiedAt: z.number().optional() }),
);
export const findReply = z.object({
  entries: entriesReply,
  /** Why there may be more. */
  gap: z.union([
    z.null(),
    z.object({ cause: z.enum(['timeout', 'too_many']) }),
    z.object({ cause: z.literal('failed'), message: z.string() }),
  ]),
});
export type FindReply = z.infer<typeof findReply>;
export const folderReply = z.object({
  entries: z.array(
    z.object({
      name: z.string(),
      id: z.string(),
      type,
      bytes: z.number().nullable(),
      modified_at: z.string().nullable(),
    }),
  ),
  total: z.number(),
  next: z.string().nullable(),
});

/** Listing an archive reads all of it. */
export const LIST_MS = 30 * 60_000;
/** A transfer ends if its sender is silent for this long. */
export const SILENCE_MS = 120_000;
