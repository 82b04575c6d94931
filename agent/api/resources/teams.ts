import { notFound, PlatformError } from '../../../src/errors.ts';
import type { User } from '../../../src/ledger/access/access-types.ts';
import { isLocalUser } from '../../../src/ledger/access/permissions.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { teamEndpoints } from '../../../src/api/endpoints/teams.ts';
import {
  PERMISSION_RESOURCES,
  TEAM_FEATURES,
  endedLink,
  findMember,
  isHostsUser,
  memberResource,
  membersOf,
  roleWarning,
  teamRef,
  teamResource,
} from '../../../src/api/people/team.ts';
import type { MemberResource } from '../../../src/api/people/team.ts';
import type { AppResource } from '../../../src/api/app.ts';
import { ok } from '../api.ts';
import type { ApiRequest, Handler } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { createApp, destroyApp, listVisibleApps, presentApp } from './apps.ts';
import { transferApp } from './collaborators.ts';
import { accessChange, type AccessChange } from '../../../src/api/people/pass.ts';
import { sameUser, type Role } from '../../../src/rights.ts';

/** Presents the cluster as a single team. The first matching route wins, so literal paths precede `:team`. */
export const teamRoutes = [
  route(teamEndpoints.list, (request) => ok([show(request)])),
  route(teamEndpoints.permissions, () => ok(PERMISSION_RESOURCES)),
  route(teamEndpoints.createApp, createTeamApp),
  route(teamEndpoints.allApps, listVisibleApps),
  route(teamEndpoints.app, (request) => ok(presentTeamApp(request))),
  route(teamEndpoints.updateApp, updateTeamApp),
  route(teamEndpoints.destroyApp, destroyApp),
  route(
    teamEndpoints.info,
    ofTeam((request) => ok(show(request))),
  ),
  route(teamEndpoints.apps, ofTeam(listVisibleApps)),
  route(
    teamEndpoints.features,
    ofTeam(() => ok(TEAM_FEATURES)),
  ),
  // Roles take effect immediately, so there are no invitations.
  route(
    teamEndpoints.invitations,
    ofTeam(() => ok([])),
  ),
  route(teamEndpoints.members, ofTeam(listMembers)),
  route(teamEndpoints.putMember, ofTeam(setMember)),
  route(teamEndpoints.updateMember, ofTeam(updateMember)),
  route(teamEndpoints.removeMember, ofTeam(removeMember)),
];

function show({ api, caller }: ApiRequest) {
  return teamResource(api.localPeer.view(), caller.role);
}

/** Wraps a handler to check that `:team` is this cluster's name or id. */
function ofTeam<Body, Result>(handler: Handler<Body, Result>): Handler<Body, Result> {
  return (request, body) => {
    mustBeTeam(request, request.param('team'));
    return handler(request, body);
  };
}

function mustBeTeam(request: ApiRequest, asked: string): void {
  const { id, name } = teamRef(request.view());
  if (asked === name || asked === id) return;
  throw notFound(
    'team',
    `Couldn't find the team "${asked}".`,
    `The only team is the cluster itself: "${name}"`,
  );
}

async function createTeamApp(
  request: ApiRequest,
  { team, personal, ...app }: BodyOf<typeof teamEndpoints.createApp>,
): Promise<Reply<AppResource>> {
  if (team != null) mustBeTeam(request, team);
  return createApp(request, app, personal === true ? null : (team ?? null));
}

function presentTeamApp(request: ApiRequest) {
  return { ...presentApp(request, request.app()), locked: false, joined: true };
}

async function updateTeamApp(
  request: ApiRequest,
  { owner, locked }: BodyOf<typeof teamEndpoints.updateApp>,
): Promise<Reply<AppResource>> {
  const app = request.app();
  if (locked === true) {
    throw new PlatformError(
      'invalid_params',
      `Cannot lock "${app.name}": Kith has no app locks, because users cannot add themselves to apps`,
    );
  }
  if (owner != null) {
    if (owner === request.view().clusterName.toLowerCase()) {
      throw new PlatformError(
        'invalid_params',
        `Cannot transfer "${app.name}" to "${owner}": that is the cluster, not a user`,
        {
          hint: "Specify a user as the owner. All apps already belong to the cluster's team",
        },
      );
    }
    await transferApp(request, app, owner);
  }
  return ok(presentTeamApp(request));
}

async function setMember(
  request: ApiRequest,
  { email, role }: BodyOf<typeof teamEndpoints.putMember>,
  warningOf: typeof endedLink = roleWarning,
): Promise<Reply<MemberResource>> {
  const before = request.view();
  await setRole(request, email, role);
  return ok({
    ...memberResource(mustFindMember(request, email)),
    ...warningOf(before, request.view(), email),
  });
}

async function setRole(request: ApiRequest, user: string, role: Role | null): Promise<void> {
  await request.command({ type: 'user.set', user, role });
}

function listMembers(request: ApiRequest): Reply<readonly MemberResource[]> {
  const view = request.view();
  const isInternal = ({ user }: User): boolean =>
    !sameUser(user, request.caller.user) &&
    (isHostsUser(view, user) || (view.firstAdmin !== undefined && isLocalUser(user)));
  return ok(
    membersOf(view).map((each) => ({
      ...memberResource(each),
      ...(isInternal(each) && { internal: true }),
      ...(!view.users.has(each.user) && { invited: true }),
    })),
  );
}

async function updateMember(
  request: ApiRequest,
  body: BodyOf<typeof teamEndpoints.updateMember>,
): Promise<Reply<MemberResource>> {
  mustFindMember(request, body.email);
  return setMember(request, body, endedLink);
}

async function removeMember(
  request: ApiRequest,
): Promise<Reply<MemberResource & { readonly access?: AccessChange }>> {
  const member = mustFindMember(request, request.param('member'));
  const before = request.view();
  await setRole(request, member.user, null);
  const access = accessChange(before, request.view(), [{ user: member.user }], Date.now());
  return ok({ ...memberResource(member), access });
}

function mustFindMember(request: ApiRequest, asked: string): User {
  const found = findMember(request.view(), asked);
  if (found !== null) return found;
  throw notFound('member', `Couldn't find the member "${asked}".`, 'List members with `kith members`');
}
