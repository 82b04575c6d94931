import { z } from 'zod';
import type { PolicyPlanResource, PolicyResource } from '../data/policy.ts';
import { del, get, json, patch, post } from '../endpoint.ts';
import { clearable, label } from '../fields.ts';

/** An omitted setting keeps its value. Null or an empty value restores its default. */
const change = z
  .object({
    /** Sets `copies`, `failover`, `backups` and `test_days`, unless they are named too. */
    enabled: z.boolean(),
    copies: z.boolean(),
    /** True also returns a policy that has a `pace` to `patient`, unless `pace` is named too. */
    failover: z.boolean(),
    /** Turns `failover` on, unless that is named too. */
    pace: z.enum(['fast', 'patient']),
    backups: z.boolean(),
    /** False ends the policy's schedules to targets that were named for other data. It cannot be turned on. */
    outside: z.boolean(),
    cron: clearable(label(100)),
    time_zone: clearable(label(100)),
    keep: clearable(z.number().int().min(1).max(1_000)),
    test_days: clearable(z.number().int().min(0).max(365)),
    test_budget_mib: clearable(
      z
        .number()
        .int()
        .min(1)
        .max(2 ** 30),
    ),
    /** Backs up every site for apps to this cluster. `enabled` does not change it. */
    sites: z.boolean(),
    sites_cron: clearable(label(100)),
    sites_quota_mib: clearable(
      z
        .int()
        .min(1)
        .max(2 ** 30),
    ),
    /** The traffic of one link in a month at which its backups stop. Null for no limit. */
    sites_budget_mib: z
      .int()
      .min(1)
      .max(2 ** 30)
      .nullable(),
    /** Lets the policy decide the failover of the live copies that take over only by command. */
    adopt: z.boolean(),
  })
  .partial();

/** The cluster's policy for copies, failover and backups. */
export const protectionEndpoints = {
  show: get('/kith/protection', {
    title: 'Show the protection policy',
    needs: 'user',
    result: json<PolicyResource>(),
  }),
  set: patch('/kith/protection', {
    title: 'Change the protection policy',
    needs: 'admin',
    body: change,
    result: json<PolicyPlanResource>(),
  }),
  preview: post('/kith/protection/preview', {
    title: 'Show what a change of the protection policy would do',
    needs: 'admin',
    body: change,
    status: 200,
    result: json<PolicyPlanResource>(),
  }),
  decline: post('/kith/apps/:app/protection/opt-outs', {
    title: "Leave a volume out of the policy's backups",
    needs: 'admin',
    body: z.object({ volume: label(200) }),
    status: 200,
    result: json<PolicyResource>(),
  }),
  reset: del('/kith/apps/:app/protection/opt-outs', {
    title: "Return an app's data to the protection policy",
    needs: 'admin',
    result: json<PolicyResource>(),
  }),
};
