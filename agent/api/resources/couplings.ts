import { notFound, PlatformError } from '../../../src/errors.ts';
import { mayView } from '../../../src/api/access.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { couplingEndpoints } from '../../../src/api/endpoints/pipelines.ts';
import {
  coupledOf,
  couplingResource,
  couplingUuid,
  couplingsIn,
  mustFindPipeline,
  mustWorkWithPipeline,
} from '../../../src/api/pipelines/pipeline.ts';
import type { Coupled, CouplingResource } from '../../../src/api/pipelines/pipeline.ts';
import { created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { presentApp } from './apps.ts';
import { pipelineOf } from './pipelines.ts';
import { sameUser } from '../../../src/rights.ts';
import type { AppResource } from '../../../src/api/app.ts';

export const couplingRoutes = [
  route(couplingEndpoints.list, (request) => listed(request, visible(request))),
  route(couplingEndpoints.listOfPipeline, listOfPipeline),
  route(couplingEndpoints.ofApp, ofApp),
  route(couplingEndpoints.create, create),
  route(couplingEndpoints.info, (request) => ok(couplingResource(mustFind(request)))),
  route(couplingEndpoints.update, update),
  route(couplingEndpoints.destroy, destroy),
  route(couplingEndpoints.filterApps, filterApps),
];

function visible(request: ApiRequest): readonly Coupled[] {
  return couplingsIn(request.view()).filter(
    (coupled) => mayView(request.caller, coupled.app) || ownsPipeline(request, coupled),
  );
}

/** The owner of a pipeline sees all its apps, and may remove any of them. */
function ownsPipeline({ caller }: ApiRequest, { pipeline }: Coupled): boolean {
  return sameUser(pipeline.owner, caller.user);
}

function listed(request: ApiRequest, coupled: readonly Coupled[]): Reply<readonly CouplingResource[]> {
  // Keep the stage order unless the client sends a Range: no sortable field expresses it.
  if (request.message.headers.range === undefined) return ok(coupled.map(couplingResource));
  return request.list(coupled.map(couplingResource), ['id', 'created_at', 'updated_at']);
}

function listOfPipeline(request: ApiRequest): Reply<readonly CouplingResource[]> {
  const { id } = pipelineOf(request);
  return listed(
    request,
    visible(request).filter(({ pipeline }) => pipeline.id === id),
  );
}

function ofApp(request: ApiRequest): Reply<CouplingResource> {
  const app = request.app();
  const coupled = coupledOf(request.view(), app);
  if (coupled !== null) return ok(couplingResource(coupled));
  throw notFound(
    'pipeline_coupling',
    `The app "${app.name}" is not in a pipeline.`,
    `Add it to one: kith pipelines:add PIPELINE -a ${app.name} --stage staging`,
  );
}

async function create(
  request: ApiRequest,
  { app: named, pipeline: wanted, stage }: BodyOf<typeof couplingEndpoints.create>,
): Promise<Reply<CouplingResource>> {
  const app = request.appNamed(named, 'operate');
  const pipeline = mustFindPipeline(request.view(), wanted, request.caller);
  mustWorkWithPipeline(request.view(), pipeline, request.caller);
  const other = coupledOf(request.view(), app)?.pipeline;
  if (other !== undefined && other.id !== pipeline.id) {
    throw new PlatformError(
      'invalid_params',
      `Cannot add "${app.name}" to the pipeline "${pipeline.name}": it is already in "${other.name}"`,
      { hint: `Remove it first: kith pipelines:remove -a ${app.name}` },
    );
  }
  await request.command({ type: 'coupling.set', app: app.id, coupling: { pipeline: pipeline.id, stage } });
  return created(couplingResource(mustFindOf(request, app.id)));
}

async function update(
  request: ApiRequest,
  { stage }: BodyOf<typeof couplingEndpoints.update>,
): Promise<Reply<CouplingResource>> {
  const { app, pipeline } = mustFind(request);
  request.mustBeAllowed('operate', app);
  await request.command({ type: 'coupling.set', app: app.id, coupling: { pipeline: pipeline.id, stage } });
  return ok(couplingResource(mustFindOf(request, app.id)));
}

async function destroy(request: ApiRequest): Promise<Reply<CouplingResource>> {
  const coupled = mustFind(request);
  if (!ownsPipeline(request, coupled)) request.mustBeAllowed('operate', coupled.app);
  await request.command({ type: 'coupling.set', app: coupled.app.id, coupling: null });
  return ok(couplingResource(coupled));
}

/** Clients use this to fetch all the apps of a pipeline in one request. */
function filterApps(
  request: ApiRequest,
  body: BodyOf<typeof couplingEndpoints.filterApps>,
): Reply<readonly AppResource[]> {
  const ids = new Set(body.in.id);
  const names = new Set(body.in.name);
  const found = request.visibleApps().filter(({ id, name }) => ids.has(id) || names.has(name));
  return request.list(
    found.map((app) => presentApp(request, app)),
    ['id', 'name', 'updated_at'],
  );
}

function mustFind(request: ApiRequest): Coupled {
  const id = request.param('coupling');
  const found = visible(request).find(({ app }) => couplingUuid(app) === id.toLowerCase());
  if (found !== undefined) return found;
  throw notFound('pipeline_coupling', `Couldn't find the coupling "${id}".`);
}

function mustFindOf(request: ApiRequest, app: string): Coupled {
  const found = visible(request).find((each) => each.app.id === app);
  if (found !== undefined) return found;
  throw new PlatformError('conflict', 'A concurrent request removed the app from the pipeline', {
    resource: 'pipeline_coupling',
  });
}
