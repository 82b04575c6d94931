/** Per-app permissions, as on Heroku. They are independent, except that each one implies `view`. */
export const PERMISSIONS = ['view', 'deploy', 'operate', 'manage'] as const;
export type Permission = (typeof PERMISSIONS)[number];

export const PERMISSION_DESCRIPTIONS: Readonly<Record<Permission, string>> = {
  view: 'See the app, its releases, dynos and logs',
  deploy: 'Fetch and push code, read and change config vars, release and roll back',
  operate: 'Scale and restart dynos, run commands, change add-ons, domains and maintenance mode',
  manage: 'Rename, transfer and destroy the app, and manage access to it',
};

/**
 * Cluster roles, most privileged first. An admin can do everything. A member can create apps and view all apps. A
 * viewer can view all apps. A collaborator sees only the apps that they own or were added to.
 */
export const ROLES = ['admin', 'member', 'viewer', 'collaborator'] as const;
export type Role = (typeof ROLES)[number];

/** A user without a role counts as a collaborator. */
export function isAtLeast(role: Role | null, least: Role): boolean {
  return ROLES.indexOf(role ?? 'collaborator') <= ROLES.indexOf(least);
}

/**
 * Scopes limit what a token can do, regardless of its user.
 * @see https://devcenter.heroku.com/articles/oauth#scopes
 */
export const SCOPES = ['global', 'identity', 'read', 'write', 'read-protected', 'write-protected'] as const;
export type Scope = (typeof SCOPES)[number];

/** A collaborator's default permissions, matching those on a personal Heroku app. */
export const PERMISSIONS_DEFAULT: readonly Permission[] = ['view', 'deploy', 'operate'];

/** Returns the known permissions in canonical order, without duplicates, and always including `view`. */
export function completePermissions(given: readonly string[]): readonly Permission[] {
  return PERMISSIONS.filter((permission) => permission === 'view' || given.includes(permission));
}

/** Users are identified by email address, ignoring case. */
export function sameUser(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase();
}
