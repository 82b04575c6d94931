import { z } from 'zod';
import { del, get, json, post, put } from '../endpoint.ts';
import { label, role, userName } from '../fields.ts';
import type { SignInResource } from '../monitoring/overview.ts';
import type { FirstLinkResource } from '../people/sharing.ts';
import {
  PASSWORD_LENGTH_MIN,
  type CredentialResource,
  type DeviceResource,
  type PasskeyOptionsResource,
  type SessionResource,
} from '../sign-in/credential.ts';

const password = z.string().max(1_000);
const newPassword = password.min(PASSWORD_LENGTH_MIN, `must have at least ${PASSWORD_LENGTH_MIN} characters`);
const binary = z
  .string()
  .max(16_000)
  .regex(/^[\w-]+$/, 'must be base64url');
/** Asks for a long session. */
const keep = z.boolean().nullish();
/** A session has the scope `global`, so a narrower token must never set a credential. */
const OWN = { needs: 'user', scope: 'global' } as const;

export const credentialEndpoints = {
  list: get('/kith/credentials', {
    title: 'List how all users sign in',
    needs: 'admin',
    result: json<readonly CredentialResource[]>(),
  }),
  invite: post('/kith/invitations', {
    title: 'Create a link that lets a user choose a password',
    needs: 'admin',
    body: z.object({
      user: userName,
      /** Adds the user with this role. They must be new. */
      role: role.nullish(),
    }),
    result: json<SignInResource>(),
  }),
  firstLink: post('/kith/apps/:app/collaborators/:user/link', {
    title: "Create a sign-in link for an app's collaborator, if they are a new user",
    needs: 'admin',
    body: z.object({
      /** Replaces an unused link. */
      renew: z.boolean().nullish(),
      /** Leaves the user without a role until they use the link. */
      defer_role: z.boolean().nullish(),
    }),
    result: json<FirstLinkResource>(),
  }),
  own: get('/kith/account/credentials', {
    title: 'List your password and passkeys',
    ...OWN,
    result: json<readonly CredentialResource[]>(),
  }),
  remove: del('/kith/account/credentials/:credential', {
    title: 'Remove your password or a passkey',
    ...OWN,
    result: json<CredentialResource>(),
  }),
  setPassword: put('/kith/account/password', {
    title: 'Set your password',
    ...OWN,
    body: z.object({ password: newPassword }),
    result: json<DeviceResource>(),
  }),
  passkeyOptions: post('/kith/account/passkey-options', {
    title: 'Begin to add a passkey',
    ...OWN,
    result: json<PasskeyOptionsResource>(),
  }),
  addPasskey: post('/kith/account/passkeys', {
    title: 'Add a passkey',
    ...OWN,
    body: z.object({
      name: label(100),
      origin: label(300),
      id: binary,
      client_data: binary,
      attestation: binary,
    }),
    result: json<CredentialResource>(),
  }),
};

export const sessionEndpoints = {
  withPassword: post('/kith/sessions/password', {
    title: 'Sign in with a password',
    needs: 'nothing',
    body: z.object({ user: userName, password, device: z.string().max(200).nullish(), keep }),
    result: json<SessionResource & DeviceResource>(),
  }),
  withInvitation: post('/kith/sessions/invitation', {
    title: 'Choose a password with an invitation, and sign in',
    needs: 'nothing',
    body: z.object({ user: userName, secret: z.string().max(200), password: newPassword, keep }),
    result: json<SessionResource & DeviceResource>(),
  }),
  asFirstAdmin: post('/kith/first-admin', {
    title: "Name the admin as whom the hosts' commands run, and sign in",
    needs: 'admin',
    body: z.object({ user: userName, password: newPassword, keep }),
    result: json<SessionResource & DeviceResource>(),
  }),
  challenge: post('/kith/sessions/challenge', {
    title: 'Begin to sign in with a passkey',
    needs: 'nothing',
    result: json<{ readonly challenge: string }>(),
  }),
  withPasskey: post('/kith/sessions/passkey', {
    title: 'Sign in with a passkey',
    needs: 'nothing',
    body: z.object({ id: binary, client_data: binary, authenticator_data: binary, signature: binary, keep }),
    result: json<SessionResource>(),
  }),
  end: del('/kith/sessions/current', {
    title: 'Revoke your token if it is a session',
    needs: 'user',
    scope: 'identity',
    result: json<{ readonly revoked: boolean }>(),
  }),
};
