import assert from 'node:assert/strict';
import { notFound, PlatformError } from '../../../src/errors.ts';
import type { ReviewSettings, Pipeline } from '../../../src/ledger/pipelines/pipeline-types.ts';
import { mayView } from '../../../src/api/access.ts';
import { mustFindSetup, reviewAppResource } from '../../../src/api/pipelines/app-setup.ts';
import type { ReviewAppResource, SetUp } from '../../../src/api/pipelines/app-setup.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { reviewAppEndpoints } from '../../../src/api/endpoints/app-setups.ts';
import { mustFindPipeline, mustWorkWithPipeline } from '../../../src/api/pipelines/pipeline.ts';
import type { PipelineRepoResource } from '../../../src/api/pipelines/pipeline.ts';
import { reviewSourceOf } from '../../../src/api/pipelines/plan-reviews.ts';
import {
  STALE_DAYS_DEFAULT,
  reviewAppName,
  reviewConfigResource,
} from '../../../src/api/pipelines/review-app.ts';
import type { ReviewConfigResource } from '../../../src/api/pipelines/review-app.ts';
import { accepted, created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { startSetup } from './app-setups.ts';
import { ownPipelineOf, pipelineOf } from './pipelines.ts';
import { givenField } from '../../../src/ledger/given.ts';

export const reviewAppRoutes = [
  route(reviewAppEndpoints.showConfig, (request) => ok(mustBeOn(pipelineOf(request)))),
  route(reviewAppEndpoints.enable, async (request, body) => created(await configure(request, body))),
  route(reviewAppEndpoints.updateConfig, async (request, body) => {
    mustBeOn(pipelineOf(request));
    return ok(await configure(request, body));
  }),
  route(reviewAppEndpoints.disable, disable),
  route(reviewAppEndpoints.repo, repo),
  route(reviewAppEndpoints.branch, branch),
  route(reviewAppEndpoints.create, create),
  route(reviewAppEndpoints.info, (request) => ok(mustFind(request).resource)),
  route(reviewAppEndpoints.destroy, destroy),
  route(reviewAppEndpoints.list, list),
  route(reviewAppEndpoints.ofApp, ofApp),
];

type Config = BodyOf<typeof reviewAppEndpoints.enable>;

async function configure(request: ApiRequest, body: Config): Promise<ReviewConfigResource> {
  const pipeline = ownPipelineOf(request);
  const { id, review: before } = pipeline;
  if (body.automatic_review_apps === true) mustHaveRequests(request, pipeline);
  const review: ReviewSettings = {
    baseName: body.base_name ?? before?.baseName ?? null,
    destroysStale: body.destroy_stale_apps ?? before?.destroysStale ?? false,
    staleDays: body.stale_days ?? before?.staleDays ?? STALE_DAYS_DEFAULT,
    automatic: body.automatic_review_apps ?? before?.automatic ?? false,
    ...givenField({
      ...before?.given,
      ...(body.wait_for_ci != null && { wait_for_ci: body.wait_for_ci ? 'true' : null }),
      ...(body.deploy_target && { target_id: body.deploy_target.id, target_type: body.deploy_target.type }),
    }),
  };
  if (body.wait_for_ci === true)
    request.warn('"wait_for_ci" has no effect: review apps do not wait for tests.');
  await request.command({ type: 'pipeline.review', pipeline: id, review });
  return mustBeOn(pipelineOf(request));
}

/** Pull requests are read from the repository of an app in the pipeline, with its token. */
function mustHaveRequests(request: ApiRequest, pipeline: Pipeline): void {
  if (reviewSourceOf(request.view(), pipeline) !== null) return;
  throw new PlatformError(
    'invalid_params',
    `Cannot create review apps for pull requests: no app in "${pipeline.name}" is connected to a repository with a token`,
    { hint: 'Connect one: kith repo:connect URL --token TOKEN --app APP' },
  );
}

async function disable(request: ApiRequest): Promise<Reply<ReviewConfigResource>> {
  const { id } = ownPipelineOf(request);
  const resource = mustBeOn(pipelineOf(request));
  await request.command({ type: 'pipeline.review', pipeline: id, review: null });
  return ok(resource);
}

function mustBeOn(pipeline: Pipeline): ReviewConfigResource {
  const resource = reviewConfigResource(pipeline);
  if (resource !== null) return resource;
  throw notFound(
    'review_app_config',
    `Review apps are disabled for the pipeline "${pipeline.name}".`,
    `Enable them: kith review-apps:enable -p ${pipeline.name}`,
  );
}

/** The Heroku CLI requests this before enabling review apps. Without it, the CLI would contact Heroku. */
function repo(request: ApiRequest): Reply<PipelineRepoResource> {
  const { id, name } = pipelineOf(request);
  return ok({ id, full_name: `kith/${name}`, pipeline: { id } });
}

/** Accepts any branch name: the client uploads the source, so there is no repository to check. */
function branch(request: ApiRequest): Reply<{ readonly name: string }> {
  pipelineOf(request);
  return ok({ name: request.param('branch') });
}

async function create(
  request: ApiRequest,
  body: BodyOf<typeof reviewAppEndpoints.create>,
): Promise<Reply<ReviewAppResource>> {
  const pipeline = mustFindPipeline(request.view(), body.pipeline, request.caller);
  mustWorkWithPipeline(request.view(), pipeline, request.caller);
  if (body.source_blob.url === 'resolve')
    throw needsSources(`fetch the branch "${body.branch}" automatically`);
  mustBeOn(pipeline);
  if (request.caller.role !== 'admin' && request.caller.role !== 'member') {
    throw new PlatformError('forbidden', 'You do not have permission to create apps.', {
      hint: 'This requires the member or admin role',
    });
  }
  const review = { pipeline: pipeline.id, branch: body.branch, prNumber: body.pr_number ?? null };
  const made = await startSetup(request, {
    source: body.source_blob,
    name: reviewAppName(request.view(), pipeline, review, request.freshId('review-app').slice(0, 4)),
    env: body.environment ?? {},
    buildpacks: null,
    review,
  });
  const resource = reviewAppResource(made);
  assert(resource !== null);
  return created(resource);
}

function list(request: ApiRequest): Reply<readonly ReviewAppResource[]> {
  const { id } = pipelineOf(request);
  const found = [...request.view().apps.values()].flatMap((app) => {
    const { setup } = app;
    if (setup?.review?.pipeline !== id || app.destroyed || !mayView(request.caller, app)) return [];
    return reviewAppResource({ app, setup }) ?? [];
  });
  return request.list(found, ['id', 'created_at', 'updated_at']);
}

function ofApp(request: ApiRequest): Reply<ReviewAppResource> {
  const app = request.app();
  const resource = app.setup === null ? null : reviewAppResource({ app, setup: app.setup });
  if (resource !== null) return ok(resource);
  throw notFound('review_app', `The app "${app.name}" is not a review app.`);
}

async function destroy(request: ApiRequest): Promise<Reply<ReviewAppResource>> {
  const { app, setup, resource } = mustFind(request);
  request.mustBeAllowed('manage', app);
  if (!app.destroyed) {
    await request.command({ type: 'app.destroy', app: app.id });
    // The app is destroyed either way. `forgetDestroyed` retries and reports a failure.
    await request.api.logs.remove(app.id).catch(() => undefined);
  }
  const after = request.view().apps.get(app.id);
  return accepted((after && reviewAppResource({ app: after, setup })) ?? resource);
}

function mustFind(request: ApiRequest): SetUp & { readonly resource: ReviewAppResource } {
  const found = mustFindSetup(request.view(), request.param('review'), 'review_app');
  const resource = reviewAppResource(found);
  if (resource !== null && mayView(request.caller, found.app)) return { ...found, resource };
  throw notFound('review_app', `Couldn't find the review app "${request.param('review')}".`);
}

function needsSources(what: string): PlatformError {
  return new PlatformError('invalid_params', `Cannot ${what}: the request must include the source code`, {
    hint: 'Upload it with `kith review-apps:create --branch NAME DIR`, or POST /review-apps with a source_blob',
  });
}
