import { z } from 'zod';
import { jobFields } from '../../dynos/schedule/job-fields.ts';
import { del, get, json, post, put } from '../endpoint.ts';
import { dynoSize } from '../fields.ts';
import type { JobResource, JobRunResource } from '../dynos/job.ts';

export const jobEndpoints = {
  list: get('/kith/apps/:app/jobs', {
    title: 'List scheduled jobs with their recent runs',
    needs: 'view',
    result: json<readonly JobResource[]>(),
  }),
  // Protected, because the command can read the app's config vars.
  create: post('/kith/apps/:app/jobs', {
    title: 'Schedule a job',
    needs: 'operate',
    body: jobFields.extend({
      size: dynoSize.nullish(),
      /** Gives these options to the job that has this schedule and command, instead of refusing a second one. */
      replace: z.boolean().optional(),
    }),
    isProtected: true,
    result: json<JobResource>(),
  }),
  info: get('/kith/apps/:app/jobs/:job', {
    title: 'Show a scheduled job',
    needs: 'view',
    result: json<JobResource>(),
  }),
  destroy: del('/kith/apps/:app/jobs/:job', {
    title: 'Remove a scheduled job',
    needs: 'operate',
    result: json<JobResource>(),
  }),
  pause: put('/kith/apps/:app/job-pause', {
    title: 'Pause or resume all scheduled jobs',
    needs: 'operate',
    body: z.object({ paused: z.boolean() }),
    result: json<{ readonly paused: boolean }>(),
  }),
  run: post('/kith/apps/:app/jobs/:job/runs', {
    title: 'Run a scheduled job now',
    needs: 'operate',
    result: json<JobRunResource>(),
  }),
};
