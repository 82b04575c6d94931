import { z } from 'zod';
import { del, get, json, post } from '../endpoint.ts';
import { EXPIRES_IN_SECONDS_MAX } from './authorizations.ts';
import { label, role, scopes, userName } from '../fields.ts';
import type { NewTokenResource, TokenResource } from '../people/token.ts';
import type { AccessChange, PassResource } from '../people/pass.ts';

/** A user without a role becomes a collaborator, unless `role` is given. */
const create = z.object({
  user: userName,
  description: label(200).nullish(),
  role: role.nullish(),
  scope: scopes.nullish(),
  expires_in: z.int().min(1).max(EXPIRES_IN_SECONDS_MAX).nullish(),
});

export const tokenEndpoints = {
  list: get('/kith/tokens', {
    title: 'List tokens of all users',
    needs: 'admin',
    result: json<readonly TokenResource[]>(),
  }),
  create: post('/kith/tokens', {
    title: 'Create a token for a user',
    needs: 'admin',
    body: create,
    result: json<NewTokenResource>(),
  }),
  revoke: del('/kith/tokens/:token', {
    title: 'Revoke a token',
    needs: 'admin',
    result: json<TokenResource>(),
  }),
  revokeInvite: del('/kith/invites/:invite', {
    title: "Revoke a host's unused invite",
    needs: 'admin',
    result: json<PassResource>(),
  }),
  issued: get('/kith/issued', {
    title: 'List all tokens, invites, links, passwords and passkeys with their issuers',
    needs: 'admin',
    result: json<readonly PassResource[]>(),
  }),
  issuedAt: get('/kith/issued/peers/:peer', {
    title: 'List what was issued through a host',
    needs: 'admin',
    result: json<readonly PassResource[]>(),
  }),
  endIssuedAt: del('/kith/issued/peers/:peer', {
    title: 'Revoke all that was issued through a host',
    needs: 'admin',
    result: json<AccessChange>(),
  }),
  issuedBy: get('/kith/issued/users/:user', {
    title: 'List what a user has issued',
    needs: 'admin',
    result: json<readonly PassResource[]>(),
  }),
  endIssuedBy: del('/kith/issued/users/:user', {
    title: 'Revoke all that a user has issued',
    needs: 'admin',
    result: json<AccessChange>(),
  }),
};
