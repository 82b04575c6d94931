import { z } from 'zod';
import { QUANTITY_MAX } from '../../ledger/apps/placement-rules.ts';
import type { ConfigVars } from '../config-vars.ts';
import { get, json, patch, post } from '../endpoint.ts';
import { processType } from '../fields.ts';
import type { RolloutResource } from '../sites/rollout.ts';
import { configPatch } from './config-vars.ts';
import type { SiteChange } from '../sites/site-change.ts';

const sites = z.array(z.string().max(200)).max(2_000);

/** An omitted field keeps its value. */
const waves = z.object({
  enabled: z.boolean().optional(),
  to: sites.min(1).nullable().optional(),
  first: sites.min(1).optional(),
  skip: sites.optional(),
  wait_seconds: z
    .number()
    .int()
    .min(0)
    .max(30 * 86_400)
    .optional(),
});
const ofApp = waves.extend({
  at: z.string().max(200).nullable().optional(),
  /** By site: a release such as `v7`, `current` for the one that it runs, or null to let it go. */
  holds: z.record(z.string().max(200), z.string().max(100).nullable()).optional(),
  always_go_back: z.boolean().optional(),
  quantities: z.record(processType, z.number().int().min(0).max(QUANTITY_MAX)).optional(),
});

const result = json<RolloutResource>();

/** Only admins choose which apps run at which sites. */
export const rolloutEndpoints = {
  list: get('/kith/rollouts', {
    title: 'List the rollouts to sites',
    needs: 'viewer',
    result: json<readonly RolloutResource[]>(),
  }),
  changes: get('/kith/site-changes', {
    title: 'List what the requests with the same Kith-Act header change at sites',
    needs: 'user',
    result: json<readonly SiteChange[]>(),
  }),
  info: get('/kith/apps/:app/rollout', { title: "Show an app's rollout to sites", needs: 'view', result }),
  update: patch('/kith/apps/:app/rollout', {
    title: 'Choose how an app goes to sites',
    needs: 'admin',
    body: ofApp,
    result,
  }),
  retry: post('/kith/apps/:app/rollout/retries', {
    title: "Start an app's rollout again",
    needs: 'deploy',
    result,
  }),
  upgradeInfo: get('/kith/upgrade/rollout', {
    title: 'Show the rollout of Kith to sites',
    needs: 'viewer',
    result,
  }),
  updateUpgrade: patch('/kith/upgrade/rollout', {
    title: 'Choose how upgrades go to sites',
    needs: 'admin',
    body: waves,
    result,
  }),
  retryUpgrade: post('/kith/upgrade/rollout/retries', {
    title: 'Start the rollout of Kith again',
    needs: 'admin',
    result,
  }),
  vars: get('/kith/apps/:app/sites/:site/config-vars', {
    title: 'Show the config vars for a site',
    needs: 'deploy',
    isProtected: true,
    result: json<ConfigVars>(),
  }),
  updateVars: patch('/kith/apps/:app/sites/:site/config-vars', {
    title: "Set and unset a site's own config vars",
    needs: 'deploy',
    body: configPatch,
    isProtected: true,
    result: json<ConfigVars>(),
  }),
};
