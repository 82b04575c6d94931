import { z } from 'zod';
import { STAGES } from '../../ledger/pipelines/pipeline-types.ts';
import { del, get, json, patch, post } from '../endpoint.ts';
import { configKey, envValue, label } from '../fields.ts';
import type { AppResource } from '../app.ts';
import type { ConfigVars } from '../config-vars.ts';
import type { CouplingResource, PipelineResource, PipelineTransferResource } from '../pipelines/pipeline.ts';
import type { PromotionResource, PromotionTargetResource } from '../pipelines/promotion.ts';
import type { ReleaseResource } from '../deploys/release.ts';

const pipelineName = z
  .string()
  .regex(
    /^[a-z][a-z0-9-]{2,29}$/,
    'must start with a letter and have 3 to 30 lower-case letters, digits and dashes',
  );
const owner = z.object({ id: label(320), type: z.enum(['user', 'team', 'enterprise-account']).nullish() });
/** Heroku's clients refer to a resource by a string, or by an object with an id or a name. */
export const ref = z
  .union([label(320), z.object({ id: label(320) }), z.object({ name: label(320) })])
  .transform((named): string => (typeof named === 'string' ? named : 'id' in named ? named.id : named.name));

const create = z.object({
  name: pipelineName,
  owner: owner.nullish(),
  /** Kith has only Heroku's generation `cedar`, and ignores any other. */
  generation: ref.pipe(z.literal('cedar')).nullish().catch(null),
});
const update = z.object({ name: pipelineName.optional() });
const transfer = z.object({ pipeline: ref, new_owner: owner });
const couple = z.object({ app: ref, pipeline: ref, stage: z.enum(STAGES) });
const move = z.object({ stage: z.enum(STAGES) });
const ofApp = z.object({ app: z.object({ id: label(200) }) });
const promote = z.object({
  pipeline: z.object({ id: label(200) }),
  /** Without `release`, the promotion takes the release that serves. */
  source: ofApp.extend({ release: z.object({ id: z.string().max(200).nullish() }).nullish() }),
  targets: z.array(ofApp).max(100),
});
const filterApps = z.object({
  in: z.object({
    id: z.array(label(200)).max(1_000).optional(),
    name: z.array(label(200)).max(1_000).optional(),
  }),
});
const setConfig = z.record(configKey, envValue.nullable());

export const pipelineEndpoints = {
  list: get('/pipelines', {
    title: 'List pipelines',
    needs: 'user',
    result: json<readonly PipelineResource[]>(),
  }),
  create: post('/pipelines', {
    title: 'Create a pipeline',
    needs: 'member',
    body: create,
    result: json<PipelineResource>(),
  }),
  info: get('/pipelines/:pipeline', {
    title: 'Show a pipeline',
    needs: 'user',
    result: json<PipelineResource>(),
  }),
  update: patch('/pipelines/:pipeline', {
    title: 'Rename a pipeline',
    needs: 'user',
    body: update,
    result: json<PipelineResource>(),
  }),
  destroy: del('/pipelines/:pipeline', {
    title: 'Remove a pipeline, keeping its apps',
    needs: 'user',
    result: json<PipelineResource>(),
  }),
  transfer: post('/pipeline-transfers', {
    title: 'Transfer a pipeline to another user',
    needs: 'user',
    scope: 'global',
    body: transfer,
    result: json<PipelineTransferResource>(),
  }),
  stages: get('/pipeline-stages', {
    title: 'List the stages of pipelines',
    needs: 'user',
    result: json<readonly { readonly id: string; readonly name: string }[]>(),
  }),
  config: get('/pipelines/:pipeline/stage/:stage/config-vars', {
    title: 'Show the config vars that apps of a stage start with',
    needs: 'user',
    isProtected: true,
    result: json<ConfigVars>(),
  }),
  setConfig: patch('/pipelines/:pipeline/stage/:stage/config-vars', {
    title: 'Set the config vars that apps of a stage start with',
    needs: 'user',
    body: setConfig,
    isProtected: true,
    result: json<ConfigVars>(),
  }),
  latestReleases: get('/pipelines/:pipeline/latest-releases', {
    title: 'List the current release of each app in a pipeline',
    needs: 'user',
    result: json<readonly ReleaseResource[]>(),
  }),
};

export const couplingEndpoints = {
  list: get('/pipeline-couplings', {
    title: 'List couplings',
    needs: 'user',
    result: json<readonly CouplingResource[]>(),
  }),
  listOfPipeline: get('/pipelines/:pipeline/pipeline-couplings', {
    title: 'List the apps of a pipeline',
    needs: 'user',
    result: json<readonly CouplingResource[]>(),
  }),
  ofApp: get('/apps/:app/pipeline-couplings', {
    title: "Show an app's pipeline",
    needs: 'view',
    result: json<CouplingResource>(),
  }),
  create: post('/pipeline-couplings', {
    title: 'Add an app to a pipeline',
    needs: 'user',
    body: couple,
    result: json<CouplingResource>(),
  }),
  info: get('/pipeline-couplings/:coupling', {
    title: 'Show a coupling',
    needs: 'user',
    result: json<CouplingResource>(),
  }),
  update: patch('/pipeline-couplings/:coupling', {
    title: 'Move an app to another stage',
    needs: 'user',
    body: move,
    result: json<CouplingResource>(),
  }),
  destroy: del('/pipeline-couplings/:coupling', {
    title: 'Remove an app from its pipeline',
    needs: 'user',
    result: json<CouplingResource>(),
  }),
  filterApps: post('/filters/apps', {
    title: 'List apps by id or name',
    needs: 'user',
    body: filterApps,
    status: 200,
    scope: 'read',
    result: json<readonly AppResource[]>(),
  }),
};

export const promotionEndpoints = {
  create: post('/pipeline-promotions', {
    title: "Promote an app's slug to other apps in its pipeline",
    needs: 'user',
    body: promote,
    result: json<PromotionResource>(),
  }),
  info: get('/pipeline-promotions/:promotion', {
    title: 'Show a promotion',
    needs: 'user',
    result: json<PromotionResource>(),
  }),
  targets: get('/pipeline-promotions/:promotion/promotion-targets', {
    title: "List a promotion's targets",
    needs: 'user',
    result: json<readonly PromotionTargetResource[]>(),
  }),
};
