import { z } from 'zod';
import { CONSENT_KINDS } from '../../ledger/pipelines/setup-types.ts';
import { del, get, json, patch, post } from '../endpoint.ts';
import { appName, configKey, envValue, givenName, label } from '../fields.ts';
import { ref } from './pipelines.ts';
import type { AppSetupResource, ReviewAppResource } from '../pipelines/app-setup.ts';
import type { PipelineRepoResource } from '../pipelines/pipeline.ts';
import type { ReviewConfigResource } from '../pipelines/review-app.ts';

const sourceBlob = z.object({
  url: z.string().min(1).max(4_096),
  version: label(200).nullish(),
  checksum: label(200).nullish(),
});
const buildpack = z.union([label(2_000), z.object({ url: label(2_000) }).transform(({ url }) => url)]);
const create = z.object({
  source_blob: sourceBlob,
  app: z.object({ name: appName.nullish(), stack: ref.nullish(), region: givenName }).nullish(),
  overrides: z
    .object({
      env: z.record(configKey, envValue).nullish(),
      buildpacks: z.array(buildpack).max(20).nullish(),
    })
    .nullish(),
  kith: z
    .object({
      allow: z.array(z.enum(CONSENT_KINDS)).max(20).nullish().describe('What app.json may ask for'),
      folder: label(500).nullish().describe('The folder of the app and its app.json in the archive'),
    })
    .nullish()
    .describe('Kith extension'),
});

const reviewConfig = z.object({
  base_name: label(20).nullish(),
  automatic_review_apps: z.boolean().nullish(),
  destroy_stale_apps: z.boolean().nullish(),
  stale_days: z.int().min(1).max(365).nullish(),
  wait_for_ci: z.boolean().nullish().catch(null),
  deploy_target: z
    .object({ id: label(200), type: label(200) })
    .nullish()
    .catch(null),
  /** The repository comes from an app of the pipeline, so any other than the one that Kith reports is ignored. */
  repo: z.string().startsWith('kith/').nullish().catch(null),
  /** The Heroku CLI repeats the pipeline of the path. */
  pipeline: givenName,
});
const createReview = z.object({
  branch: label(500),
  pipeline: ref,
  source_blob: sourceBlob,
  environment: z.record(configKey, envValue).nullish(),
  pr_number: z
    .int()
    .min(1)
    .max(2 ** 31)
    .nullish(),
});

export const appSetupEndpoints = {
  create: post('/app-setups', {
    title: 'Create an app from an archive and its app.json',
    needs: 'member',
    body: create,
    status: 202,
    result: json<AppSetupResource>(),
  }),
  info: get('/app-setups/:setup', {
    title: 'Show an app setup',
    needs: 'user',
    result: json<AppSetupResource>(),
  }),
  output: get('/app-setups/:setup/output', {
    title: 'Stream the build output of an app setup',
    needs: 'user',
    isStream: true,
  }),
};

export const reviewAppEndpoints = {
  showConfig: get('/pipelines/:pipeline/review-app-config', {
    title: 'Show review app settings',
    needs: 'user',
    result: json<ReviewConfigResource>(),
  }),
  enable: post('/pipelines/:pipeline/review-app-config', {
    title: 'Enable review apps',
    needs: 'user',
    body: reviewConfig,
    result: json<ReviewConfigResource>(),
  }),
  updateConfig: patch('/pipelines/:pipeline/review-app-config', {
    title: 'Change review app settings',
    needs: 'user',
    body: reviewConfig,
    result: json<ReviewConfigResource>(),
  }),
  disable: del('/pipelines/:pipeline/review-app-config', {
    title: 'Disable review apps',
    needs: 'user',
    result: json<ReviewConfigResource>(),
  }),
  repo: get('/pipelines/:pipeline/repo', {
    title: "Show a pipeline's repository",
    needs: 'user',
    result: json<PipelineRepoResource>(),
  }),
  branch: get('/pipelines/:pipeline/repo/branches/:branch', {
    title: 'Show a branch',
    needs: 'user',
    result: json<{ readonly name: string }>(),
  }),
  create: post('/review-apps', {
    title: 'Create a review app',
    needs: 'user',
    body: createReview,
    result: json<ReviewAppResource>(),
  }),
  info: get('/review-apps/:review', {
    title: 'Show a review app',
    needs: 'user',
    result: json<ReviewAppResource>(),
  }),
  destroy: del('/review-apps/:review', {
    title: 'Destroy a review app',
    needs: 'user',
    status: 202,
    result: json<ReviewAppResource>(),
  }),
  list: get('/pipelines/:pipeline/review-apps', {
    title: 'List review apps',
    needs: 'user',
    result: json<readonly ReviewAppResource[]>(),
  }),
  ofApp: get('/apps/:app/review-app', {
    title: "Show an app's review app details",
    needs: 'view',
    result: json<ReviewAppResource>(),
  }),
};
