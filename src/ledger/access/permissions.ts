import { PERMISSIONS, sameUser, type Permission, type Role } from '../../rights.ts';
import type { App } from '../apps/app-types.ts';
import type { UserEmail } from '../values.ts';
import type { View } from '../view.ts';

/** A user with their current role, or null if they have none. */
export type Actor = {
  readonly user: UserEmail;
  readonly role: Role | null;
  /** Set for a user of this site's office who is no admin, and so has no rights on other apps. */
  readonly onlyOn?: { readonly app: App['id'] | null; readonly permissions: readonly Permission[] };
};

/** Local users need no role in the ledger: access to the socket authorizes them. */
export function isLocalUser(user: UserEmail): boolean {
  return user.startsWith('local@');
}

/** Keeps the users of a site's office apart from its own. */
export const OFFICE_PREFIX = 'office:';

/** The user who requested a command. */
export function actorOf({ users }: Pick<View, 'users'>, user: UserEmail): Actor {
  return { user, role: isLocalUser(user) ? 'admin' : (users.get(user.toLowerCase())?.role ?? null) };
}

/** A user's permissions on an app. Admins and the owner have all of them. */
export function permissionsOn({ user, role, onlyOn }: Actor, app: App): readonly Permission[] {
  if (onlyOn !== undefined) return onlyOn.app === app.id ? onlyOn.permissions : [];
  if (role === 'admin' || sameUser(app.owner, user)) return PERMISSIONS;
  const given = app.collaborators.get(user.toLowerCase())?.permissions;
  if (given !== undefined) return given;
  return role === 'member' || role === 'viewer' ? ['view'] : [];
}

export function mayOperate(actor: Actor, app: App): boolean {
  return permissionsOn(actor, app).includes('operate');
}
