import { z } from 'zod';
import { importedReleases, importFields } from '../../ledger/imports/import-bodies.ts';
import { get, json, post, put, type Empty } from '../endpoint.ts';
import type { ImportResource } from '../import.ts';
import type { ImportedRelease } from '../../ledger/imports/import-types.ts';
import type { ReleaseResource } from '../deploys/release.ts';

/** The records of `kith import`. The client does the work. */
export const importEndpoints = {
  list: get('/kith/imports', {
    title: 'List imported apps',
    needs: 'user',
    result: json<readonly ImportResource[]>(),
  }),
  info: get('/kith/apps/:app/import', {
    title: 'Show where an app was imported from',
    needs: 'view',
    result: json<ImportResource>(),
  }),
  set: put('/kith/apps/:app/import', {
    title: 'Record the progress of an import',
    needs: 'manage',
    isProtected: true,
    body: importFields.extend({ progress: z.string().max(128 * 1024), replaces: importFields.shape.run }),
    result: json<ImportResource>(),
  }),
  progress: get('/kith/apps/:app/import/progress', {
    title: 'Read the progress of an import',
    needs: 'deploy',
    isProtected: true,
    result: json<{ readonly progress: string }>(),
  }),
  releases: get('/kith/apps/:app/import/releases', {
    title: 'List the releases from before an import',
    needs: 'view',
    result: json<readonly ImportedRelease[]>(),
  }),
  addReleases: post('/kith/apps/:app/import/releases', {
    title: 'Record releases from before an import',
    needs: 'manage',
    body: z.object({ releases: importedReleases }),
    result: json<Empty>(),
  }),
};

/** A transfer is a tar archive: `slug.json`, then each blob of the slug or image and of its git history. */
export const slugTransferEndpoints = {
  send: get('/kith/apps/:app/slugs/:slug/transfer', {
    title: 'Download a slug or image for another cluster',
    needs: 'deploy',
    isStream: true,
  }),
  /** `:target` is an app. For admins only, because peers unpack these blobs as if they had built them. */
  receive: put('/kith/slug-transfers/:target', {
    title: 'Release a slug or image from another cluster',
    needs: 'admin',
    result: json<ReleaseResource>(),
  }),
};
