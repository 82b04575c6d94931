import { PlatformError } from '../../errors.ts';
import type { OpId } from '../../ids.ts';
import { sameUser, type Role } from '../../rights.ts';
import type { Token } from '../access/access-types.ts';
import { isInvited } from '../access/invited.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import type { UserEmail } from '../values.ts';
import type { Credential, CredentialBody, Passkey, Verifier } from './credential-types.ts';
import { credentialKey } from './fold-credentials.ts';
import { withEndings } from '../issued/ending-drafts.ts';

/** Both per user. */
const PASSKEYS_MAX = 20;
const SESSIONS_MAX = 20;

export function setCredential(
  fold: Fold,
  { user, id, verifier, keptToken, by, role, isForNewUser = false }: CommandOf<'credential.set'>,
): readonly OpDraft[] {
  const isFirstLink = verifier?.type === 'invitation' && (isForNewUser || isInvited(fold.view, user));
  const isKnown = fold.view.users.has(user) || isFirstLink;
  if (isKnown && role !== undefined) {
    throw new PlatformError('invalid_params', `"${user}" is already a user`, {
      hint: 'To let them in, choose "New link" under People in the dashboard',
    });
  }
  if (!isKnown && role === undefined) {
    throw new PlatformError('invalid_params', `"${user}" needs a role to sign in`, {
      hint: `An admin can run \`kith members:add ${user} --role collaborator\``,
    });
  }
  if (verifier?.type === 'passkey') mustTakePasskey(fold, user, verifier);
  const ended = sessionsOf(fold, user).filter(({ session, token }) => session === id && token !== keptToken);
  // An unused link could replace what the user has just chosen.
  const links = fold.view.credentials.filter(
    (each) => each.user === user && each.type === 'invitation' && each.id !== id,
  );
  return withEndings(fold, [
    ...(role === undefined ? [] : [firstRoleDraft(fold, user, role)]),
    credentialDraft(fold, user, id, verifier, { keptToken, ...(by && { by }) }),
    ...links.map((link) => credentialDraft(fold, user, link.id, null)),
    ...ended.map(revokeDraft),
  ]);
}

/** Replaces all credentials and sessions with one password. Other tokens stay. A new user becomes a collaborator. */
export function acceptInvitation(
  fold: Fold,
  { proven, hash }: CommandOf<'invitation.accept'>,
): readonly OpDraft[] {
  const { user } = mustStillBeValid(fold, proven);
  const others = fold.view.credentials.filter((each) => each.user === user && each.type !== 'password');
  return withEndings(fold, [
    ...(fold.view.users.has(user) ? [] : [firstRoleDraft(fold, user, 'collaborator')]),
    credentialDraft(fold, user, 'password', { type: 'password', hash }, { by: { user, pass: proven } }),
    ...others.map(({ id }) => credentialDraft(fold, user, id, null)),
    ...sessionsOf(fold, user).map(revokeDraft),
  ]);
}

function firstRoleDraft({ state }: Fold, user: UserEmail, role: Role): OpDraft {
  return { parents: headsOf(state.access.users.get(user)), body: { kind: 'user.set', user, role } };
}

/** A session is an ordinary token. */
export function startSession(fold: Fold, command: CommandOf<'session.start'>): readonly OpDraft[] {
  const { proven, token, hash, description, expiresAt } = command;
  const { user, id: session } = mustStillBeValid(fold, proven);
  const surplus = sessionsOf(fold, user)
    .toSorted((a, b) => (b.expiresAt ?? 0) - (a.expiresAt ?? 0))
    .slice(SESSIONS_MAX - 1);
  return [
    {
      // `staleSessions` and `applyPass` read this.
      parents: [proven],
      body: { kind: 'token.create', token, hash, user, description, scopes: ['global'], expiresAt, session },
    },
    ...surplus.map(revokeDraft),
  ];
}

/** A check takes time, during which the credential or its user may be removed. */
function mustStillBeValid({ view }: Fold, proven: OpId): Credential {
  const credential = view.credentials.find(({ op }) => op === proven);
  if (credential !== undefined && (view.users.has(credential.user) || credential.type === 'invitation'))
    return credential;
  throw new PlatformError('forbidden', 'This password, passkey or link is no longer valid');
}

function mustTakePasskey({ view }: Fold, user: UserEmail, { keyId }: Passkey): void {
  const passkeys = view.credentials.filter((each) => each.type === 'passkey');
  if (passkeys.some((each) => each.keyId === keyId)) {
    throw new PlatformError('conflict', 'This passkey was already added');
  }
  if (passkeys.filter((each) => each.user === user).length >= PASSKEYS_MAX) {
    throw new PlatformError('invalid_params', `You have reached the limit of ${PASSKEYS_MAX} passkeys`, {
      hint: 'Remove one that you no longer use',
    });
  }
}

export function credentialDraft(
  { state }: Fold,
  user: UserEmail,
  id: string,
  verifier: Verifier | null,
  more: Pick<CredentialBody, 'keptToken' | 'by'> = {},
): OpDraft {
  const { users, removals } = state.access;
  return {
    // The role's ops are parents, so that every peer has counted the same removals first.
    parents: [...headsOf(state.credentials.get(credentialKey(user, id))), ...headsOf(users.get(user))],
    body: {
      kind: 'credential.set',
      user,
      id,
      verifier,
      removals: removals.get(user) ?? 0,
      keptToken: null,
      ...more,
    },
  };
}

function sessionsOf({ view }: Fold, user: UserEmail): readonly Token[] {
  return [...view.tokens.values()].filter(
    (each) => each.session !== undefined && !each.revoked && sameUser(each.user, user),
  );
}

export function revokeDraft({ token }: Token): OpDraft {
  return { parents: [], body: { kind: 'token.revoke', token } };
}
