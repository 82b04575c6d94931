import { z } from 'zod';
import { FOLDER_NAME_PATTERN } from '../../ledger/folders/folder-types.ts';
import { isPlainPath } from '../../lib/limits/mount-paths.ts';
import { del, get, json, patch, post } from '../endpoint.ts';
import type {
  FolderCheckResource,
  FolderProgressResource,
  FolderResource,
  FolderRestoreResource,
} from '../data/folder.ts';
import { label } from '../fields.ts';
import { volumePathShape } from './backups.ts';

const path = z.string().max(1_024).refine(isPlainPath, 'must be an absolute path such as /mnt/films');

/** The resources are in `src/api/data/folder.ts`. */
export const folderEndpoints = {
  list: get('/kith/folders', {
    title: 'List the host folders; only admins see unused ones',
    needs: 'user',
    result: json<readonly FolderResource[]>(),
  }),
  check: post('/kith/folder-checks', {
    title: 'Show what each Docker host has at a path',
    needs: 'admin',
    body: z.object({ path }),
    answersOk: true,
    result: json<readonly FolderCheckResource[]>(),
  }),
  add: post('/kith/folders', {
    title: 'Name a host folder, or add hosts to it',
    needs: 'admin',
    body: z.object({
      name: z.string().regex(FOLDER_NAME_PATTERN, 'must be up to 63 lowercase letters, digits and dashes'),
      path,
      peers: z.array(z.string().max(256)).max(100).optional(),
    }),
    status: 201,
    result: json<FolderResource>(),
  }),
  update: patch('/kith/folders/:folder', {
    title: "Choose whether the cluster's backups include a host folder",
    needs: 'admin',
    body: z.object({ backups: z.boolean() }),
    result: json<FolderResource>(),
  }),
  forgetMount: post('/kith/folders/:folder/forgotten-mounts', {
    title: 'Let backups and restores go on without a mount inside a host folder',
    needs: 'admin',
    body: z.object({ path: z.string().min(1).max(4_096) }),
    status: 200,
    result: json<FolderResource>(),
  }),
  restore: post('/kith/folders/:folder/restore', {
    title: 'Add missing files to a host folder from a backup',
    needs: 'admin',
    isProtected: true,
    body: z.object({
      backup: label(200),
      path: volumePathShape.nullish(),
      overwrite: z.boolean().optional(),
    }),
    status: 200,
    result: json<FolderRestoreResource>(),
  }),
  progress: get('/kith/folders/:folder/restore', {
    title: 'Show how far the restore of a host folder has come',
    needs: 'admin',
    result: json<FolderProgressResource>(),
  }),
  remove: del('/kith/folders/:folder', {
    title: 'Forget a host folder',
    needs: 'admin',
    result: json<FolderResource>(),
  }),
  removeHost: del('/kith/folders/:folder/peers/:peer', {
    title: 'Forget a folder on one host',
    needs: 'admin',
    result: json<FolderResource>(),
  }),
};
