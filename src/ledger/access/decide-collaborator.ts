import { PlatformError } from '../../errors.ts';
import { PERMISSIONS_DEFAULT, completePermissions, sameUser, type Permission } from '../../rights.ts';
import type { AppState } from '../apps/app-state.ts';
import { mustApp } from '../apps/decide-app.ts';
import type { CommandContext, CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import type { UserEmail } from '../values.ts';
import { headsOf } from '../register.ts';
import { endLinkDrafts } from './end-links.ts';

/** The owner already has every permission, and so cannot be added or removed as a collaborator. */
export function setCollaborator(
  fold: Fold,
  { app: id, user, permissions }: CommandOf<'collaborator.set'>,
  by: CommandContext,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, id);
  if (sameUser(app.owner, user)) {
    const what = permissions === null ? 'Cannot remove' : 'Cannot add';
    throw new PlatformError('invalid_params', `${what} "${user}": they own the app "${app.name}"`, {
      hint: 'To change the owner, use `kith apps:transfer USER -a APP`',
    });
  }
  return [
    ...collaboratorDraft(state, user, permissions),
    ...endLinkDrafts(fold, { user, apps: [app], left: permissions ?? [] }, by),
  ];
}

/** The former owner stays a collaborator, as on Heroku. */
export function transferApp(fold: Fold, { app: id, to }: CommandOf<'app.transfer'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, id);
  if (sameUser(app.owner, to)) return [];
  return [
    { parents: headsOf(state.owner), body: { kind: 'app.update', app: id, owner: to } },
    ...collaboratorDraft(state, to, null),
    ...collaboratorDraft(state, app.owner, PERMISSIONS_DEFAULT),
  ];
}

/** Returns no draft if the user already has exactly these permissions. */
export function collaboratorDraft(
  { id: app, collaborators }: AppState,
  name: UserEmail,
  given: readonly Permission[] | null,
): readonly OpDraft[] {
  const user = name.toLowerCase();
  const register = collaborators.get(user);
  const permissions = given === null ? null : completePermissions(given);
  const before = register?.[0]?.value ?? null;
  if (String(before) === String(permissions) && (register?.length ?? 0) <= 1) return [];
  return [{ parents: headsOf(register), body: { kind: 'collaborator.set', app, user, permissions } }];
}
