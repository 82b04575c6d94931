import { notFound, PlatformError } from '../../../src/errors.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { roleOf } from '../../../src/api/access.ts';
import { userResource } from '../../../src/api/people/account.ts';
import { appRef } from '../../../src/api/app.ts';
import { collaboratorsOf, findCollaborator } from '../../../src/api/people/collaborator.ts';
import type { CollaboratorResource, AppTransferResource } from '../../../src/api/people/collaborator.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import {
  collaboratorEndpoints,
  teamCollaboratorEndpoints,
  transferEndpoints,
} from '../../../src/api/endpoints/collaborators.ts';
import { uuidOf } from '../../../src/lib/names/uuids.ts';
import { isoTime } from '../../../src/lib/text/iso-time.ts';
import { PERMISSIONS_DEFAULT, sameUser } from '../../../src/rights.ts';
import { created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { endLinkFor, isNewUser } from '../sign-in/new-users.ts';
import { mustBeNameOfPerson } from '../../../src/api/people/first-admin.ts';
import { findUser } from '../../../src/api/people/find-user.ts';
import { UUID } from '../../../src/ledger/body-fields.ts';

export const collaboratorRoutes = [collaboratorEndpoints, teamCollaboratorEndpoints].flatMap((endpoints) => [
  route(endpoints.list, (request) => ok(collaboratorsOf(request.view(), request.app()))),
  route(endpoints.create, create),
  route(endpoints.info, (request) => ok(mustFindCollaborator(request, request.app()))),
  route(endpoints.update, update),
  route(endpoints.remove, remove),
]);

export const transferRoutes = [
  // Transfers take effect immediately, so none is ever pending.
  route(transferEndpoints.list, () => ok([])),
  route(transferEndpoints.info, showTransfer),
  route(transferEndpoints.create, transfer),
];

async function create(
  request: ApiRequest,
  { user: asked, permissions, kith_link }: BodyOf<typeof collaboratorEndpoints.create>,
): Promise<Reply<CollaboratorResource>> {
  const app = request.app();
  const user = userNamed(request, asked);
  if (kith_link === true) mustAllowLink(request, user);
  if (app.collaborators.has(user)) {
    throw new PlatformError(
      'invalid_params',
      `Cannot add "${user}": they are already a collaborator on "${app.name}"`,
      {
        hint: 'Change their permissions with `kith access:update USER --permissions LIST -a APP`',
      },
    );
  }
  const given = permissions ?? PERMISSIONS_DEFAULT;
  await request.command({ type: 'collaborator.set', app: app.id, user, permissions: given });
  return created(mustFindCollaborator(request, request.app(), user));
}

function mustAllowLink(request: ApiRequest, user: string): void {
  if (request.caller.role !== 'admin') {
    throw new PlatformError('forbidden', 'Only an admin can create a sign-in link', {
      hint: `Add ${user} without a link, or ask an admin to share the app`,
    });
  }
  if (isNewUser(request.view(), user)) mustBeNameOfPerson(request.view(), user);
}

async function update(
  request: ApiRequest,
  { permissions }: BodyOf<typeof collaboratorEndpoints.update>,
): Promise<Reply<CollaboratorResource>> {
  const app = request.app();
  const { user } = mustFindCollaborator(request, app);
  await request.command({ type: 'collaborator.set', app: app.id, user: user.email, permissions });
  return ok(mustFindCollaborator(request, request.app(), user.email));
}

/** Collaborators may remove themselves. Removing someone else requires `manage`. */
async function remove(request: ApiRequest): Promise<Reply<CollaboratorResource>> {
  const app = request.app();
  const found = mustFindCollaborator(request, app);
  if (!sameUser(found.user.email, request.caller.user)) request.mustBeAllowed('manage', app);
  // This comes first, because a repeat would no longer find the collaborator.
  await endLinkFor(request, found.user.email.toLowerCase(), app);
  await request.command({
    type: 'collaborator.set',
    app: app.id,
    user: found.user.email,
    permissions: null,
  });
  return ok(found);
}

export function mustFindCollaborator(
  request: ApiRequest,
  app: App,
  asked = request.param('user'),
): CollaboratorResource {
  const found = findCollaborator(request.view(), app, asked);
  if (found !== null) return found;
  throw notFound(
    'collaborator',
    `Couldn't find the collaborator "${asked}" of "${app.name}".`,
    'List collaborators with `kith access -a APP`',
  );
}

async function transfer(
  request: ApiRequest,
  { app: asked, recipient }: BodyOf<typeof transferEndpoints.create>,
): Promise<Reply<AppTransferResource>> {
  const app = request.appNamed(asked, 'manage');
  const to = userNamed(request, recipient);
  await transferApp(request, app, to);
  return created(transferResource(app, app.owner, to, Date.now()));
}

/** Transfers are not stored. The latest one shows in the app, whose former owner is now a collaborator. */
function showTransfer(request: ApiRequest): Reply<AppTransferResource> {
  const id = request.param('transfer');
  const found = request
    .visibleApps()
    .flatMap((app) =>
      [...app.collaborators.values()].map(({ user, updatedAt }) =>
        transferResource(app, user, app.owner, updatedAt),
      ),
    )
    .find((each) => each.id === id);
  if (found !== undefined) return ok(found);
  throw notFound('app_transfer', `Couldn't find the app transfer "${id}".`);
}

function transferResource(app: App, from: string, to: string, at: number): AppTransferResource {
  return {
    id: uuidOf('app transfer', `${app.id}/${from}/${to}`),
    app: appRef(app),
    owner: userResource(from),
    recipient: userResource(to),
    state: 'accepted',
    created_at: isoTime(at),
    updated_at: isoTime(at),
  };
}

/** Heroku's clients may name a user by id. */
function userNamed(request: ApiRequest, asked: string): string {
  return (UUID.test(asked) ? findUser(request.view(), asked, request.caller.user) : null) ?? asked;
}

/** Transfers an app. The recipient must be a known user, or the app would be orphaned. */
export async function transferApp(request: ApiRequest, app: App, to: string): Promise<void> {
  const isKnown = roleOf(request.view(), to) !== null || sameUser(to, request.caller.user);
  if (!isKnown) {
    throw new PlatformError('invalid_params', `Cannot transfer "${app.name}" to "${to}": no such user`, {
      hint: 'List users with `kith members`, or add one with `kith tokens:create USER`',
    });
  }
  await request.command({ type: 'app.transfer', app: app.id, to });
}
