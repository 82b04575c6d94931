import { mayView, mustBeAllowed } from '../../../src/api/access.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { projectEndpoints } from '../../../src/api/endpoints/projects.ts';
import { findProjects, type FoundProject } from '../../../src/api/projects/find-projects.ts';
import { presentProject, presentRevision } from '../../../src/api/projects/present-project.ts';
import type {
  ProjectResource,
  ProjectRevisionResource,
  ProjectSource,
  ProjectSourceResource,
} from '../../../src/api/projects/project.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import type { AppId } from '../../../src/ids.ts';
import { actorOf } from '../../../src/ledger/access/permissions.ts';
import {
  REVISIONS_MAX,
  type Revision,
  type RevisionStatus,
} from '../../../src/ledger/projects/project-types.ts';
import { appsOfRevision, revisionsOf } from '../../../src/ledger/projects/revisions-of.ts';
import { sameUser, type Permission } from '../../../src/rights.ts';
import { created, ok, type ApiRequest } from '../api.ts';
import { openSource, sealSource } from '../projects/sealed-source.ts';
import { route } from '../router.ts';
import { pinnedRevision } from '../updates/pinned-revision.ts';

export const projectRoutes = [
  route(projectEndpoints.list, (request) =>
    ok(visibleProjects(request).map((each) => present(request, each))),
  ),
  route(projectEndpoints.info, (request) => ok(present(request, mustFindProject(request)))),
  route(projectEndpoints.source, async (request) => ok(await showSource(request))),
  route(projectEndpoints.ofDestroyedApp, (request) => ok(lastSource(request))),
  route(projectEndpoints.revise, async (request, body) => created(await revise(request, body))),
  route(projectEndpoints.recordRun, async (request, { status }) => ok(await recordRun(request, status))),
];

/** @param permission what the caller needs on every service */
export function mustFindProject(request: ApiRequest, permission?: Permission): FoundProject {
  const wanted = request.param('project');
  const found = visibleProjects(request).find(({ id, name }) => id === wanted || name === wanted);
  if (found === undefined)
    throw new PlatformError('not_found', `Couldn't find the project "${wanted}".`, {
      resource: 'project',
      missing: wanted,
    });
  if (permission !== undefined) for (const { app } of found.services) request.mustBeAllowed(permission, app);
  return found;
}

function visibleProjects(request: ApiRequest): readonly FoundProject[] {
  return findProjects(request.view(), request.api.localPeer).filter(({ services }) =>
    services.some(({ app }) => mayView(request.caller, app)),
  );
}

function present(request: ApiRequest, project: FoundProject): ProjectResource {
  return presentProject(request.view(), request.caller, project);
}

async function showSource(request: ApiRequest): Promise<ProjectSourceResource> {
  const { api, caller } = request;
  const view = request.view();
  const project = mustFindProject(request, 'deploy');
  const { id } = project;
  const revision =
    (await pinnedRevision(api.localPeer, project, request.param('revision'))) ??
    mustFindRevision(request, id);
  // An app that has left the project still has its secrets in here.
  for (const app of appsOfRevision(view, revision)) mustBeAllowed(view, caller, 'deploy', app);
  return {
    ...presentRevision(revision),
    source: revision.source && openSource(api.localPeer, id, revision.source),
    is_trusted: [revision, ...revisionsOf(view, id)].every(
      ({ user }) => sameUser(user, caller.user) || actorOf(view, user).role === 'admin',
    ),
  };
}

/** Prefers a revision that has worked, because the data has its passwords. */
function lastSource(request: ApiRequest): ProjectSource {
  const { apps, projects } = request.view();
  const isWanted = (id: AppId): boolean => id === request.param('id') && apps.get(id)?.destroyed === true;
  for (const [group, { revisions }] of projects ?? []) {
    const own = revisions.filter(
      ({ runs, source }) => source !== null && runs.some(({ value }) => value.apps.some(isWanted)),
    );
    const found = own.find(({ runs }) => runs[0]?.value.status === 'succeeded') ?? own[0];
    if (found?.source) return openSource(request.api.localPeer, group, found.source);
  }
  throw notFound('project', 'Kith has no Compose file for that app.');
}

async function revise(
  request: ApiRequest,
  { source, base, via, status }: BodyOf<typeof projectEndpoints.revise>,
): Promise<ProjectRevisionResource> {
  const { id: group, services } = mustFindProject(request, 'deploy');
  const [id] = await request.command({
    type: 'project.revise',
    group,
    source: source && sealSource(request.api.localPeer, group, source),
    ...(base !== undefined && { base }),
    via,
    status,
    apps: services.map(({ app }) => app.id),
  });
  return presentRevision(mustFindRevision(request, group, id));
}

async function recordRun(request: ApiRequest, status: RevisionStatus): Promise<ProjectRevisionResource> {
  const { id: group, services } = mustFindProject(request, 'deploy');
  const revision = mustFindRevision(request, group).id;
  await request.command({
    type: 'project.run',
    group,
    revision,
    status,
    apps: services.map(({ app }) => app.id),
  });
  return presentRevision(mustFindRevision(request, group));
}

function mustFindRevision(request: ApiRequest, group: string, wanted = request.param('revision')): Revision {
  const found = revisionsOf(request.view(), group).find(
    ({ id, number }) => id === wanted || String(number) === wanted,
  );
  if (found !== undefined) return found;
  throw notFound(
    'revision',
    "Couldn't find that revision.",
    `Kith keeps the last ${REVISIONS_MAX} of a project`,
  );
}
