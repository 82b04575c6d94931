/**
 * Any member can create an app of any free name, and admins may write to every app. A command that finds its apps by
 * name must therefore check whose they are, before it sends them secrets or lets them run as root.
 *
 * Being listed in `kith access` proves little for an admin: an owner can add a collaborator, or transfer an app and keep
 * access to it, without asking anyone. So the admin must also have made a release of the app.
 */
import type { CollaboratorResource } from '../../src/api/people/collaborator.ts';
import { isLocalUser } from '../../src/ledger/access/permissions.ts';
import { sameUser } from '../../src/rights.ts';
import type { AppPath } from '../../src/api/client.ts';
import type { Client } from './api/client.ts';
import type { FlagSpecs } from './line/specs.ts';
import { newestReleases } from './deploys/releases.ts';

export type ForeignApp = {
  readonly app: string;
  /** The user who controls the app, and is neither the caller nor an admin. */
  readonly user: string;
  /** Completes "The app …". */
  readonly reason: string;
  /** The caller is a collaborator without an admin's powers, who has not worked on the app yet. */
  readonly isInvited: boolean;
};

export const OWNER_FLAGS = {
  owner: { kind: 'list', value: 'EMAIL', summary: "as an admin, also use this user's existing apps" },
} as const satisfies FlagSpecs;

const RELEASES_SEARCHED = 1_000;

/**
 * Those of the apps that the caller may have hit by accident.
 * @param apps apps that belong together: a user who may deploy one of the caller's may also own the others
 * @param accepted users whose apps the caller has asked for
 */
export async function foreignApps(
  api: Client,
  apps: readonly string[],
  accepted: readonly string[] = [],
): Promise<readonly ForeignApp[]> {
  const team = [...accepted];
  const found: ForeignApp[] = [];
  for (const app of apps) {
    const rows = await api.get(`${pathOf(app)}/collaborators`);
    const foreign = rows.every(isAdmin) ? null : await asForeign(api, app, rows);
    if (foreign !== null) found.push(foreign);
    else team.push(...rows.filter(mayDeploy).map(({ user }) => user.email));
  }
  return found.filter(({ user }) => !team.some((each) => sameUser(each, user)));
}

/** @param rows the owner, then the collaborators */
async function asForeign(
  api: Client,
  app: string,
  rows: readonly CollaboratorResource[],
): Promise<ForeignApp | null> {
  const { email } = await api.get('/account');
  const own = rows.find(({ user }) => sameUser(user.email, email));
  const other = rows.find((row) => row !== own && !isAdmin(row));
  if (other === undefined) return null;
  const isInvited = own !== undefined && !isAdmin(own);
  const isOwner = other === rows[0];
  if (!isOwner && (isInvited || (await isMadeByAdmin(api, app, rows)))) return null;
  const releases = own === undefined ? [] : await newestReleases(api, pathOf(app), RELEASES_SEARCHED);
  if (releases.some(({ user }) => sameUser(user.email, email))) return null;
  const user = other.user.email;
  const reason = isOwner ? `belongs to ${user}` : `was transferred, and ${user} still has access to it`;
  return { app, user, reason, isInvited };
}

async function isMadeByAdmin(
  api: Client,
  app: string,
  rows: readonly CollaboratorResource[],
): Promise<boolean> {
  const { email } = (await api.get(`${pathOf(app)}/releases/1`)).user;
  return isLocalUser(email) || rows.some((row) => isAdmin(row) && sameUser(row.user.email, email));
}

function isAdmin({ role, user }: CollaboratorResource): boolean {
  return role === 'admin' || isLocalUser(user.email);
}

function mayDeploy({ permissions }: CollaboratorResource): boolean {
  return permissions.some(({ name }) => name === 'deploy');
}

function pathOf(app: string): AppPath {
  return `/apps/${encodeURIComponent(app)}`;
}
