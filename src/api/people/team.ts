import type { User } from '../../ledger/access/access-types.ts';
import { firstLinks, isInvited } from '../../ledger/access/invited.ts';
import type { View } from '../../ledger/view.ts';
import { PERMISSIONS, PERMISSION_DESCRIPTIONS, sameUser, type Permission, type Role } from '../../rights.ts';
import { userResource } from './account.ts';
import { userUuid, uuidOf } from '../../lib/names/uuids.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { hostTokenNames } from '../../ledger/issued/fold-issued.ts';

export type TeamRef = { readonly id: string; readonly name: string };
export type MemberResource = ReturnType<typeof memberResource> & {
  /** Present in the list for a user that exists only for a host's command line. */
  readonly internal?: true;
  /** Present in the list for a user who becomes a collaborator by using their link, and has no role until then. */
  readonly invited?: true;
  /** What else a change of the role has done. */
  readonly warning?: string;
};
export type TeamResource = ReturnType<typeof teamResource>;

export type PermissionResource = ReturnType<typeof permissionResource>;

export type TeamFeatureResource = (typeof TEAM_FEATURES)[number];

/** The cluster, as the one team that all apps belong to. */
export function teamRef({ cluster, clusterName }: Pick<View, 'cluster' | 'clusterName'>): TeamRef {
  return { id: uuidOf('team', cluster ?? ''), name: clusterName };
}

/** @param role the caller's role */
export function teamResource(view: View, role: Role | null) {
  return {
    ...teamRef(view),
    type: 'team',
    role: role ?? 'collaborator',
    default: false,
    credit_card_collections: false,
    provisioned_licenses: false,
    membership_limit: null,
    enterprise_account: null,
    identity_provider: null,
    created_at: isoTime(0),
    updated_at: isoTime(0),
  };
}

export function memberResource({ user, role, since }: User) {
  return {
    ...userResource(user),
    role,
    user: { ...userResource(user), name: user },
    federated: false,
    identity_provider: null,
    two_factor_authentication: false,
    created_at: isoTime(since),
    updated_at: isoTime(since),
  };
}

/** Users who have a role or wait for one, sorted by name. */
export function membersOf(view: View): readonly User[] {
  const invited = firstLinks(view).map(({ user, createdAt }): User => ({
    user,
    role: 'collaborator',
    since: createdAt,
  }));
  return [...view.users.values(), ...invited].sort((a, b) => (a.user < b.user ? -1 : 1));
}

/** Tells the admin that adding a user, or creating their token, has replaced their role. */
export function roleWarning(before: View, after: View, user: string): { readonly warning?: string } {
  const [was, is] = [before, after].map(({ users }) => users.get(user.toLowerCase())?.role);
  if (was === undefined || was === is) return endedLink(before, after, user);
  return { warning: `${user} was already a user. Their role has changed from ${was} to ${is}` };
}

/** Tells the admin if a user's new role has ended their link. */
export function endedLink(before: View, after: View, user: string): { readonly warning?: string } {
  if (!isInvited(before, user) || after.credentials.some((each) => sameUser(each.user, user))) return {};
  return {
    warning: `The unused sign-in link of ${user} has ended, because it was made for a collaborator. For another, choose "New link" under People in the dashboard`,
  };
}

/** A user with a password, passkey or invitation is a person. A removed host's user needs attention, and so does not count. */
export function isHostsUser({ members, credentials }: View, user: string): boolean {
  return (
    members
      .values()
      .some(({ name, state }) => state === 'member' && sameUser(user, hostTokenNames(name).user)) &&
    !credentials.some((each) => sameUser(each.user, user))
  );
}

/** @param asked an e-mail address, or a user's id */
export function findMember(view: View, asked: string): User | null {
  return membersOf(view).find(({ user }) => sameUser(user, asked) || userUuid(user) === asked) ?? null;
}

export function permissionResource(name: Permission) {
  return { name, description: PERMISSION_DESCRIPTIONS[name] };
}

export const PERMISSION_RESOURCES = PERMISSIONS.map(permissionResource);

/**
 * `heroku access:add` sends permissions only if the team has this feature. Otherwise it silently drops them, which
 * would grant more access than intended.
 */
export const TEAM_FEATURES = [
  {
    id: uuidOf('team feature', 'org-access-controls'),
    name: 'org-access-controls',
    display_name: 'Access controls',
    description: 'Grant app permissions individually',
    doc_url: 'https://devcenter.heroku.com/articles/app-permissions',
    feedback_email: null,
    state: 'general',
    enabled: true,
    created_at: isoTime(0),
    updated_at: isoTime(0),
  },
];
