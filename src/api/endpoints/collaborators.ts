import { z } from 'zod';
import { del, get, json, patch, post } from '../endpoint.ts';
import { flag, label, permissions, userName } from '../fields.ts';
import type { AppTransferResource, CollaboratorResource } from '../people/collaborator.ts';

const create = z.object({
  user: userName,
  permissions: permissions.nullish(),
  silent: flag.nullish(),
  /** A request for a sign-in link will follow. If that would be refused, the user is not added. */
  kith_link: z.boolean().nullish(),
});
const update = z.object({ permissions });
const transfer = z.object({ app: label(200), recipient: userName, silent: z.boolean().nullish() });

/** Heroku has separate endpoints for personal apps and team apps. In Kith, both behave the same. */
const under = <Path extends string>(path: Path) => ({
  list: get(`${path}/collaborators`, {
    title: 'List collaborators',
    needs: 'view',
    result: json<readonly CollaboratorResource[]>(),
  }),
  create: post(`${path}/collaborators`, {
    title: 'Add a collaborator',
    needs: 'manage',
    scope: 'global',
    body: create,
    result: json<CollaboratorResource>(),
  }),
  info: get(`${path}/collaborators/:user`, {
    title: 'Show a collaborator',
    needs: 'view',
    result: json<CollaboratorResource>(),
  }),
  update: patch(`${path}/collaborators/:user`, {
    title: "Change a collaborator's permissions",
    needs: 'manage',
    scope: 'global',
    body: update,
    result: json<CollaboratorResource>(),
  }),
  /** `view` is enough to remove yourself. The handler requires `manage` to remove someone else. */
  remove: del(`${path}/collaborators/:user`, {
    title: 'Remove a collaborator',
    needs: 'view',
    scope: 'global',
    result: json<CollaboratorResource>(),
  }),
});

export const collaboratorEndpoints = under('/apps/:app');
export const teamCollaboratorEndpoints = under('/teams/apps/:app');

export const transferEndpoints = {
  list: get('/account/app-transfers', {
    title: 'List pending app transfers',
    needs: 'user',
    result: json<readonly never[]>(),
  }),
  info: get('/account/app-transfers/:transfer', {
    title: 'Show an app transfer',
    needs: 'user',
    result: json<AppTransferResource>(),
  }),
  create: post('/account/app-transfers', {
    title: 'Transfer an app to another owner',
    needs: 'user',
    scope: 'global',
    body: transfer,
    result: json<AppTransferResource>(),
  }),
};
