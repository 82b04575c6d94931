import { PlatformError } from '../../errors.ts';
import type { OpId, PeerId } from '../../ids.ts';
import { sameUser } from '../../rights.ts';
import type { CommandOf } from '../command.ts';
import type { Credential } from '../credentials/credential-types.ts';
import { credentialDraft, revokeDraft } from '../credentials/decide-credential.ts';
import { credentialKey, validWrite } from '../credentials/fold-credentials.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import type { UserEmail } from '../values.ts';
import { endingDrafts } from './ending-drafts.ts';
import type { Pass } from './issued-types.ts';
import { loginsOf, openPasses, strayPasses, treeOf } from './passes.ts';

export function endIssued(fold: Fold, command: CommandOf<'issued.end'>): readonly OpDraft[] {
  const ended = new Set(treeOf(fold.view, command, command.keep));
  // An invite that is both used and ended means that a host got in across a split.
  for (const { op, usedBy } of fold.view.invites.values()) if (usedBy !== null) ended.delete(op);
  return endDrafts(fold, ended);
}

export function revokeInvite({ view }: Fold, { invite }: CommandOf<'invite.revoke'>): readonly OpDraft[] {
  const found = view.invites.get(invite);
  if (found === undefined) return [];
  if (found.usedBy === null) return endingDrafts(view, new Set([found.op]));
  const host = view.members.get(found.usedBy)?.name ?? found.usedBy;
  throw new PlatformError('invalid_params', `Cannot revoke this invite: "${host}" has joined with it`, {
    hint: `If you do not trust that host, run \`kith peers:remove ${host}\``,
  });
}

export function sweepIssued(fold: Fold): readonly OpDraft[] {
  return endDrafts(fold, strayPasses(fold));
}

/** Ends a host's own token and open invitations. A token from before format 14 may be the owner's only login, and stays. */
export function hostLeavesDrafts(fold: Fold, peer: PeerId, keep: readonly string[]): readonly OpDraft[] {
  const open = openPasses(fold.view);
  const kept = loginsOf(fold.view, keep);
  const own = open.filter(
    ({ type, host, by, op }) => type === 'host-token' && host === peer && by !== null && !kept.includes(op),
  );
  const invitations = open
    .filter(isInvitation)
    .filter(({ host, by }) => host === peer || own.some(({ op }) => op === by?.pass));
  return endDrafts(fold, new Set([...own, ...invitations].map(({ op }) => op)));
}

/** Ends a user's own passes and open invitations. */
export function userLeavesDrafts(fold: Fold, user: UserEmail): readonly OpDraft[] {
  const name = user.toLowerCase();
  const ended = openPasses(fold.view).filter(
    (pass) => pass.user === name || (isInvitation(pass) && sameUser(pass.by?.user ?? '', name)),
  );
  // The removal itself voids the user's credentials.
  return endDrafts(fold, new Set(ended.map(({ op }) => op))).filter(
    ({ body }) => body.kind !== 'credential.set' || body.user !== name,
  );
}

function isInvitation({ type }: Pass): boolean {
  return type === 'invite' || type === 'link';
}

function endDrafts(fold: Fold, ended: ReadonlySet<OpId>): readonly OpDraft[] {
  const { view } = fold;
  return [
    ...[...view.tokens.values()].filter(({ op, revoked }) => !revoked && ended.has(op)).map(revokeDraft),
    ...view.credentials.filter(({ op }) => ended.has(op)).map((each) => withdrawDraft(fold, each, ended)),
    ...endingDrafts(view, ended),
  ];
}

/** If a thief's password won against one that the user set across a split, the user's counts again. */
function withdrawDraft(fold: Fold, { user, id }: Credential, ended: ReadonlySet<OpId>): OpDraft {
  const { credentials, access } = fold.state;
  const others = (credentials.get(credentialKey(user, id)) ?? []).filter((write) => !ended.has(write.id));
  const rival = validWrite(others, access);
  if (rival?.value.verifier?.type !== 'password') return credentialDraft(fold, user, id, null);
  const { verifier, keptToken = null } = rival.value;
  return credentialDraft(fold, user, id, verifier, { keptToken, by: { user, pass: rival.id } });
}
