import { PlatformError } from '../../errors.ts';
import type { Role } from '../../rights.ts';
import type { Command, CommandContext } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import type { UserEmail } from '../values.ts';
import { headsOf } from '../register.ts';
import { collaboratorDraft } from './decide-collaborator.ts';
import { undelegateDrafts } from '../zones/decide-zone.ts';
import { mustLeaveAdmin } from './last-admin.ts';
import { endLinkDrafts } from './end-links.ts';
import { firstLinks } from './invited.ts';
import { credentialDraft } from '../credentials/decide-credential.ts';
import { withEndings } from '../issued/ending-drafts.ts';
import { userLeavesDrafts } from '../issued/decide-issued.ts';

/**
 * Sets or removes a user's role. Removal also revokes their tokens, invitations, permissions and zones. A token that an
 * admin created for them on the other side of a partition gives access to their own apps at most.
 */
export function setUser(
  fold: Fold,
  { user, role }: Extract<Command, { type: 'user.set' }>,
  by: CommandContext,
): readonly OpDraft[] {
  if (role !== 'admin') mustLeaveAdmin(fold.view, user, by.user);
  if (role !== null) return roleDraft(fold, user, role);
  const apps = [...fold.view.apps.values()].filter(({ collaborators }) =>
    collaborators.has(user.toLowerCase()),
  );
  return [
    ...roleDraft(fold, user, null),
    ...userLeavesDrafts(fold, user),
    ...permissionsOf(fold, user),
    ...undelegateDrafts(fold, user),
    ...endLinkDrafts(fold, { user, apps, left: [] }, by),
  ];
}

export function setFirstAdmin(
  { view, state }: Fold,
  { user }: Extract<Command, { type: 'user.first' }>,
): readonly OpDraft[] {
  if (view.firstAdmin !== undefined)
    throw new PlatformError('conflict', `"${view.firstAdmin}" is already this cluster's first admin`, {
      hint: 'Sign in as that user, and add others under People',
    });
  const parents = [...new Set([...headsOf(state.access.users.get(user)), ...headsOf(state.access.first)])];
  return [{ parents, body: { kind: 'user.set', user, role: 'admin', isFirst: true } }];
}

/** Records the role explicitly, even if a token from before roles existed already implies it. */
export function roleDraft(fold: Fold, name: UserEmail, role: Role | null): readonly OpDraft[] {
  const user = name.toLowerCase();
  const register = fold.state.access.users.get(user);
  const links = firstLinks(fold.view).filter((link) => link.user === user);
  // A user who was removed before needs another removal to void their link.
  if (register?.[0]?.value === role && register.length === 1 && links.length === 0) return [];
  // A link that was shown for one app, perhaps in a script's log, must never open more.
  const ended = role === null || role === 'collaborator' ? [] : links;
  return [
    ...withEndings(
      fold,
      ended.map(({ id }) => credentialDraft(fold, user, id, null)),
    ),
    { parents: headsOf(register), body: { kind: 'user.set', user, role } },
  ];
}

/** Includes destroyed apps, because they may be restored. */
function permissionsOf({ state }: Fold, user: UserEmail): readonly OpDraft[] {
  return [...state.apps.values()].flatMap((app) => collaboratorDraft(app, user, null));
}
