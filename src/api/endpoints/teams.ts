import { z } from 'zod';
import { del, get, json, patch, post, put } from '../endpoint.ts';
import { label, role, userName } from '../fields.ts';
import type { AppResource } from '../app.ts';
import type {
  MemberResource,
  PermissionResource,
  TeamFeatureResource,
  TeamResource,
} from '../people/team.ts';
import type { AccessChange } from '../people/pass.ts';
import { ignored } from '../ignored-fields.ts';
import { newApp } from './apps.ts';

const member = z.object({ email: userName, role, federated: ignored(z.boolean().nullable()) });
const createApp = newApp.extend({
  personal: z.boolean().nullish().catch(null),
  team: label(200).nullish(),
  locked: z.literal(false).nullish(),
});
const updateApp = z.object({ owner: userName.nullish(), locked: z.boolean().nullish() });

/** The cluster appears as a single team with the same name. All apps belong to it. */
export const teamEndpoints = {
  list: get('/teams', { title: 'List teams', needs: 'user', result: json<readonly TeamResource[]>() }),
  permissions: get('/teams/permissions', {
    title: 'List app permissions',
    needs: 'user',
    result: json<readonly PermissionResource[]>(),
  }),
  createApp: post('/teams/apps', {
    title: 'Create a team app',
    needs: 'member',
    body: createApp,
    result: json<AppResource>(),
  }),
  allApps: get('/teams/apps', {
    title: 'List apps of all teams',
    needs: 'user',
    result: json<readonly AppResource[]>(),
  }),
  app: get('/teams/apps/:app', { title: 'Show a team app', needs: 'view', result: json<AppResource>() }),
  updateApp: patch('/teams/apps/:app', {
    title: 'Transfer a team app to another owner',
    needs: 'manage',
    scope: 'global',
    body: updateApp,
    result: json<AppResource>(),
  }),
  destroyApp: del('/teams/apps/:app', {
    title: 'Permanently destroy a team app',
    needs: 'manage',
    result: json<AppResource>(),
  }),
  info: get('/teams/:team', { title: 'Show a team', needs: 'user', result: json<TeamResource>() }),
  apps: get('/teams/:team/apps', {
    title: 'List apps of a team',
    needs: 'user',
    result: json<readonly AppResource[]>(),
  }),
  features: get('/teams/:team/features', {
    title: 'List team features',
    needs: 'user',
    result: json<readonly TeamFeatureResource[]>(),
  }),
  invitations: get('/teams/:team/invitations', {
    title: 'List invitations to a team',
    needs: 'viewer',
    result: json<readonly never[]>(),
  }),
  members: get('/teams/:team/members', {
    title: 'List team members',
    needs: 'viewer',
    result: json<readonly MemberResource[]>(),
  }),
  putMember: put('/teams/:team/members', {
    title: 'Give a user a role',
    needs: 'admin',
    body: member,
    result: json<MemberResource>(),
  }),
  updateMember: patch('/teams/:team/members', {
    title: "Change a member's role",
    needs: 'admin',
    body: member,
    result: json<MemberResource>(),
  }),
  removeMember: del('/teams/:team/members/:member', {
    title: 'Remove a member and revoke all their access',
    needs: 'admin',
    result: json<MemberResource & { readonly access?: AccessChange }>(),
  }),
};
