import type { App } from '../../ledger/apps/app-types.ts';
import type { UserEmail } from '../../ledger/values.ts';
import type { View } from '../../ledger/view.ts';
import { sameUser, type Permission } from '../../rights.ts';
import { roleOf } from '../access.ts';
import { permissionsOn } from '../../ledger/access/permissions.ts';
import { userResource, type UserResource } from './account.ts';
import { appRef, type AppRef } from '../app.ts';
import { userUuid, uuidOf } from '../../lib/names/uuids.ts';
import { permissionResource } from './team.ts';
import { isoTime } from '../../lib/text/iso-time.ts';

export type CollaboratorResource = ReturnType<typeof collaboratorResource>;

export type AppTransferResource = {
  readonly id: string;
  readonly app: AppRef;
  readonly owner: UserResource;
  readonly recipient: UserResource;
  readonly state: string;
  readonly created_at: string;
  readonly updated_at: string;
};

/** A user who has permissions on an app beyond those of their role. */
type Row = { readonly user: UserEmail; readonly permissions: readonly Permission[]; readonly at: number };

/** The owner first, then the collaborators sorted by name. */
export function collaboratorsOf(view: View, app: App): readonly CollaboratorResource[] {
  return rows(app).map((row) => collaboratorResource(view, app, row));
}

/** @param asked an e-mail address, or the id of a user or a collaborator */
export function findCollaborator(view: View, app: App, asked: string): CollaboratorResource | null {
  const row = rows(app).find(
    ({ user }) => sameUser(user, asked) || [userUuid(user), collaboratorUuid(app, user)].includes(asked),
  );
  return row === undefined ? null : collaboratorResource(view, app, row);
}

function collaboratorUuid(app: App, user: UserEmail): string {
  return uuidOf('collaborator', `${app.id}/${user}`);
}

function rows(app: App): readonly Row[] {
  const owner = { role: 'admin', user: app.owner } as const;
  const others = [...app.collaborators.values()]
    .filter(({ user }) => !sameUser(user, app.owner))
    .sort((a, b) => (a.user < b.user ? -1 : 1));
  return [
    { user: app.owner, permissions: permissionsOn(owner, app), at: app.createdAt },
    ...others.map(({ user, permissions, updatedAt }) => ({ user, permissions, at: updatedAt })),
  ];
}

/**
 * `role` is the user's team role, or `owner` for an owner who is not an admin. Admins stay `admin`, so that the Heroku
 * CLI lists each of them only once.
 */
function collaboratorResource(view: View, app: App, { user, permissions, at }: Row) {
  const role = roleOf(view, user);
  const isOwner = sameUser(user, app.owner);
  return {
    id: collaboratorUuid(app, user),
    app: appRef(app),
    user: { ...userResource(user), federated: false },
    role: isOwner && role !== 'admin' ? 'owner' : (role ?? 'collaborator'),
    permissions: permissions.map(permissionResource),
    created_at: isoTime(at),
    updated_at: isoTime(at),
  };
}
