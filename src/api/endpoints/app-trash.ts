import { z } from 'zod';
import type { AppRestoreResource, TrashedAppResource } from '../data/app-trash.ts';
import { del, get, json, post } from '../endpoint.ts';
import { appName, label } from '../fields.ts';

const destroy = z.object({ project: label(200), apps: z.array(label(200)).min(1).max(500) });
/** `name` defaults to the former name. */
const restore = z.object({ name: appName.nullish() });

/** Destroyed apps and projects. `:id` is the id or the name of an app or a project. */
export const appTrashEndpoints = {
  list: get('/kith/trash/apps', {
    title: 'List the destroyed apps and projects that can be restored',
    needs: 'user',
    result: json<readonly TrashedAppResource[]>(),
  }),
  destroy: post('/kith/trash/apps', {
    title: 'Destroy services of a project, so that they can be restored together',
    needs: 'user',
    body: destroy,
    result: json<readonly TrashedAppResource[]>(),
  }),
  restore: post('/kith/trash/apps/:id/restore', {
    title: 'Restore a destroyed app or project',
    needs: 'user',
    body: restore,
    result: json<AppRestoreResource>(),
  }),
  progress: get('/kith/trash/apps/:id/restore', {
    title: 'Show what a restored app or project still waits for',
    needs: 'user',
    result: json<AppRestoreResource>(),
  }),
  purge: del('/kith/trash/apps/:id', {
    title: 'Delete a destroyed app or project for good',
    needs: 'admin',
    result: json<TrashedAppResource>(),
  }),
};
