import { notFound } from '../../../src/errors.ts';
import type { PipelineId } from '../../../src/ids.ts';
import type { UserEmail } from '../../../src/ledger/values.ts';
import type { Pipeline } from '../../../src/ledger/pipelines/pipeline-types.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { pipelineEndpoints } from '../../../src/api/endpoints/pipelines.ts';
import { findUser } from '../../../src/api/people/find-user.ts';
import { stageConfigOf } from '../../../src/api/pipelines/pipeline-config.ts';
import {
  couplingsIn,
  mustBeStage,
  mustFindPipeline,
  mustOwnPipeline,
  pipelineResource,
  stageResources,
  visiblePipelines,
} from '../../../src/api/pipelines/pipeline.ts';
import type { PipelineResource, PipelineTransferResource } from '../../../src/api/pipelines/pipeline.ts';
import { mayView } from '../../../src/api/access.ts';
import type { ConfigVars } from '../../../src/api/config-vars.ts';
import type { ReleaseResource } from '../../../src/api/deploys/release.ts';
import { currentRelease } from '../../../src/ledger/releases/current-release.ts';
import { created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { presentRelease } from './releases.ts';
import { pipelineAsGiven } from '../../../src/api/as-given.ts';
import type { Given } from '../../../src/ledger/given.ts';

export const pipelineRoutes = [
  route(pipelineEndpoints.list, list),
  route(pipelineEndpoints.create, create),
  route(pipelineEndpoints.info, (request) => ok(present(request, pipelineOf(request)))),
  route(pipelineEndpoints.update, update),
  route(pipelineEndpoints.destroy, destroy),
  route(pipelineEndpoints.transfer, transfer),
  route(pipelineEndpoints.stages, () => ok(stageResources())),
  route(pipelineEndpoints.config, (request) => ok(configOf(request))),
  route(pipelineEndpoints.setConfig, setConfig),
  route(pipelineEndpoints.latestReleases, latestReleases),
];

/** The pipeline in the request path. */
export function pipelineOf(request: ApiRequest): Pipeline {
  return mustFindPipeline(request.view(), request.param('pipeline'), request.caller);
}

/** Like `pipelineOf`, but requires the caller to be the owner or an admin. */
export function ownPipelineOf(request: ApiRequest): Pipeline {
  const pipeline = pipelineOf(request);
  mustOwnPipeline(pipeline, request.caller);
  return pipeline;
}

function present(request: ApiRequest, pipeline: Pipeline): PipelineResource {
  return pipelineAsGiven(pipelineResource(pipeline), request.given(pipeline));
}

/** Lists pipelines, optionally filtered by `?eq[name]=`. */
function list(request: ApiRequest): Reply<readonly PipelineResource[]> {
  const wanted = request.searchParams().get('eq[name]');
  const found = visiblePipelines(request.view(), request.caller).filter(
    ({ name, id }) => wanted === null || name === wanted || id === wanted,
  );
  return request.list(
    found.map((each) => present(request, each)),
    ['name', 'id', 'created_at', 'updated_at'],
  );
}

async function create(
  request: ApiRequest,
  { name, owner }: BodyOf<typeof pipelineEndpoints.create>,
): Promise<Reply<PipelineResource>> {
  const pipeline = request.freshId('pipeline') as PipelineId;
  const given = owner == null ? {} : { owner: ownerNamed(request, owner), ...givenOwner(owner) };
  await request.command({ type: 'pipeline.set', pipeline, name, ...given });
  return created(present(request, mustFindPipeline(request.view(), pipeline, request.caller)));
}

async function update(
  request: ApiRequest,
  { name }: BodyOf<typeof pipelineEndpoints.update>,
): Promise<Reply<PipelineResource>> {
  const { id: pipeline } = ownPipelineOf(request);
  if (name !== undefined) await request.command({ type: 'pipeline.set', pipeline, name });
  return ok(present(request, mustFindPipeline(request.view(), pipeline, request.caller)));
}

async function destroy(request: ApiRequest): Promise<Reply<PipelineResource>> {
  const pipeline = ownPipelineOf(request);
  await request.command({ type: 'pipeline.remove', pipeline: pipeline.id });
  return ok(present(request, pipeline));
}

async function transfer(
  request: ApiRequest,
  { pipeline: named, new_owner }: BodyOf<typeof pipelineEndpoints.transfer>,
): Promise<Reply<PipelineTransferResource>> {
  const pipeline = mustFindPipeline(request.view(), named, request.caller);
  mustOwnPipeline(pipeline, request.caller);
  const owner = ownerNamed(request, new_owner);
  await request.command({ type: 'pipeline.set', pipeline: pipeline.id, owner, ...givenOwner(new_owner) });
  return created({
    pipeline: { id: pipeline.id },
    previous_owner: ownerRef(request, pipeline),
    new_owner: ownerRef(request, request.view().pipelines.get(pipeline.id) ?? pipeline),
  });
}

type Owner = NonNullable<BodyOf<typeof pipelineEndpoints.create>['owner']>;

function ownerRef(request: ApiRequest, pipeline: Pipeline): PipelineTransferResource['new_owner'] {
  const { id, type } = present(request, pipeline).owner;
  return { id, type };
}

function givenOwner({ id, type }: Owner): { readonly given?: Given } {
  return type == null || type === 'user' ? {} : { given: { owner_id: id, owner_type: type } };
}

/** Resolves the new owner. The cluster is the only team, so a team as owner resolves to the caller. */
function ownerNamed(request: ApiRequest, { id, type }: Owner): UserEmail {
  if (type != null && type !== 'user') return request.caller.user;
  const found = findUser(request.view(), id, request.caller.user);
  if (found !== null) return found;
  throw notFound(
    'user',
    `Couldn't find the user "${id}".`,
    'Specify a user who has a token. See `kith members`',
  );
}

function configOf(request: ApiRequest): Readonly<Record<string, string>> {
  const stage = mustBeStage(request.param('stage'));
  const { localPeer } = request.api;
  return stageConfigOf(ownPipelineOf(request), stage, (of, key, sealed) => localPeer.open(of, key, sealed));
}

async function setConfig(
  request: ApiRequest,
  body: BodyOf<typeof pipelineEndpoints.setConfig>,
): Promise<Reply<ConfigVars>> {
  const stage = mustBeStage(request.param('stage'));
  const { id: pipeline } = ownPipelineOf(request);
  const { localPeer } = request.api;
  const sealed = Object.entries(body).map(([key, value]) => [
    key,
    value === null ? null : localPeer.seal(pipeline, key, value),
  ]);
  await request.command({ type: 'pipeline.config', pipeline, stage, config: Object.fromEntries(sealed) });
  return ok(configOf(request));
}

/** The current release of each app in the pipeline, in stage order. */
function latestReleases(request: ApiRequest): Reply<readonly ReleaseResource[]> {
  const { id } = pipelineOf(request);
  const apps = couplingsIn(request.view())
    .filter(({ pipeline, app }) => pipeline.id === id && mayView(request.caller, app))
    .map(({ app }) => app);
  return ok(
    apps.flatMap((app) => {
      const release = currentRelease(app);
      return release === undefined ? [] : [presentRelease(request, app, release)];
    }),
  );
}
