import { z } from 'zod';
import { del, get, json, post, put } from '../endpoint.ts';
import { label } from '../fields.ts';
import {
  type FileChangeResource,
  type FileDeletionResource,
  type FileSearchResource,
  type FileSourceResource,
  type FileSourcesResource,
  type FolderResource,
  SEARCH_SECONDS,
  type SmallFileResource,
} from '../files/file-types.ts';
import { volumePathShape } from './backups.ts';

/** Wider characters would lose their high bits on the way to the kernel, and could become a dot or a slash. */
const rawText = z
  .string()
  .max(4_000)
  .refine((text) => !/[\u0100-\uffff]/.test(text), 'must be percent-encoded');
/** See src/api/files/raw-path.ts. */
export const rawPathShape = rawText.pipe(volumePathShape);
export const folderQueryShape = z.object({
  path: z.literal('').or(rawPathShape).default(''),
  after: rawText.default(''),
  search: rawText.default(''),
});
export const uploadShape = z.object({
  path: rawPathShape,
  replaces: z
    .string()
    .regex(/^(?:none|any|[0-9a-f]{64})$/, 'must be "none", "any" or a SHA-256')
    .default('none'),
});
export const entryShape = z.object({ path: rawPathShape });
export const renameShape = entryShape.extend({ to: rawPathShape });
export const searchShape = z.object({
  name: rawText.refine((text) => text !== '', 'must not be empty'),
  seconds: z.coerce.number().int().min(1).max(SEARCH_SECONDS.max).default(SEARCH_SECONDS.usual),
});

/** The handlers check the permission `operate` on the source's app, as for a shell. */
export const fileEndpoints = {
  sources: get('/kith/file-sources', {
    title: 'List the volumes, backups and trash whose files you may read',
    needs: 'user',
    isProtected: true,
    result: json<FileSourcesResource>(),
  }),
  source: get('/kith/file-sources/:source', {
    title: 'Show a source of files',
    needs: 'user',
    isProtected: true,
    result: json<FileSourceResource>(),
  }),
  list: get('/kith/file-sources/:source/entries', {
    title: 'List a folder',
    needs: 'user',
    isProtected: true,
    result: json<FolderResource>(),
  }),
  open: get('/kith/file-sources/:source/text', {
    title: 'Read a small file with its checksum',
    needs: 'user',
    isProtected: true,
    result: json<SmallFileResource>(),
  }),
  download: get('/kith/file-sources/:source/content', {
    title: 'Download a file or folder',
    needs: 'user',
    isProtected: true,
    isStream: true,
  }),
  upload: put('/kith/file-sources/:source/content', {
    title: 'Write a file to a volume',
    needs: 'user',
    isProtected: true,
    result: json<FileChangeResource>(),
  }),
  search: get('/kith/file-search', {
    title: 'Find files by name in volumes and all their copies',
    needs: 'user',
    isProtected: true,
    result: json<FileSearchResource>(),
  }),
  rename: post('/kith/file-sources/:source/rename', {
    title: 'Rename a file or folder in a volume',
    needs: 'user',
    isProtected: true,
    status: 200,
    result: json<FileChangeResource>(),
  }),
  delete: del('/kith/file-sources/:source/content', {
    title: 'Move a file or folder to the trash',
    needs: 'user',
    isProtected: true,
    result: json<FileDeletionResource>(),
  }),
  undelete: post('/kith/file-sources/:source/undelete', {
    title: 'Move a deleted file or folder back to its volume',
    needs: 'user',
    isProtected: true,
    status: 200,
    result: json<FileChangeResource>(),
  }),
  restore: post('/kith/file-sources/:source/restore', {
    title: 'Restore files from a backup or the trash',
    needs: 'user',
    isProtected: true,
    // Replacing all files takes an explicit null.
    body: z.object({
      path: volumePathShape.nullable(),
      into: z.object({ app: label(200), name: label(300) }),
      files: z.boolean().optional(),
    }),
    status: 200,
    result: json<FileChangeResource>(),
  }),
};
