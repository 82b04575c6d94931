import { z } from 'zod';
import type { JobId } from '../../ids.ts';
import { app, count, matching, processType, text, type BodySchemas } from '../body-fields.ts';
import { JOB_COMMAND_CHARS_MAX, OVERLAPS, type JobBody, type JobSpec } from './job-types.ts';

export const jobId: z.ZodType<JobId> = matching<JobId>(/^[a-z2-7]{8}$/);

export const jobSpec: z.ZodType<JobSpec> = z.object({
  cron: text(200),
  zone: text(100),
  command: text(JOB_COMMAND_CHARS_MAX),
  type: processType,
  size: text(64),
  timeoutSeconds: count,
  overlap: z.enum(OVERLAPS),
  isAtMostOnce: z.boolean(),
  skipsEntrypoint: z.literal(true).exactOptional(),
});

export const jobBodies: BodySchemas<JobBody> = {
  'job.add': z.object({ app, job: jobId, spec: jobSpec }),
  'job.pause': z.object({ app, isPaused: z.boolean(), byStop: z.literal(true).exactOptional() }),
  'job.remove': z.object({ app, job: jobId }),
};
