import { z } from 'zod';
import { DEFAULT_SIZE } from '../../dyno-sizes.ts';
import { explain, PlatformError } from '../../errors.ts';
import { PROCESS_TYPE_PATTERN } from '../../ids.ts';
import { JOB_COMMAND_CHARS_MAX, JOB_SECONDS_MAX, JOB_TYPE, OVERLAPS } from '../../ledger/jobs/job-types.ts';
import type { JobSpec, Overlap } from '../../ledger/jobs/job-types.ts';
import { RELEASE_TYPE } from '../../ledger/releases/release-status.ts';
import { parseSchedule } from './schedule.ts';

/** A job as users write it, in the API and in app.json. Each adds `size` with its own wording of errors. */
export const jobFields = z.object({
  schedule: z
    .string()
    .max(200)
    .check(parsesWith((cron) => parseSchedule(cron))),
  time_zone: z
    .string()
    .max(100)
    .check(parsesWith((zone) => parseSchedule('@daily', zone)))
    .nullish(),
  command: z
    .string()
    .trim()
    .min(1, 'must not be empty')
    .max(JOB_COMMAND_CHARS_MAX)
    .refine((command) => !command.includes('\0'), 'must not contain NUL characters'),
  type: z
    .string()
    .regex(PROCESS_TYPE_PATTERN, 'must be a process type like "web"')
    .refine((type) => type !== RELEASE_TYPE, 'is reserved for release commands')
    .nullish(),
  timeout_seconds: z.int().min(1).max(JOB_SECONDS_MAX).nullish(),
  concurrency_policy: z.enum(OVERLAPS).nullish(),
  skip_entrypoint: z.boolean().nullish(),
  at_most_once: z.boolean().nullish(),
});

type JobFields = z.output<typeof jobFields> & { readonly size?: string | null | undefined };

export function toJobSpec(fields: JobFields, defaultOverlap: Overlap): JobSpec {
  return {
    ...parseSchedule(fields.schedule, fields.time_zone ?? 'UTC'),
    command: fields.command,
    type: fields.type ?? JOB_TYPE,
    size: fields.size ?? DEFAULT_SIZE.name,
    timeoutSeconds: fields.timeout_seconds ?? JOB_SECONDS_MAX,
    overlap: fields.concurrency_policy ?? defaultOverlap,
    isAtMostOnce: fields.at_most_once ?? false,
    ...(fields.skip_entrypoint === true && { skipsEntrypoint: true }),
  };
}

function parsesWith(parse: (text: string) => unknown): z.core.CheckFn<string> {
  return ({ value, issues }) => {
    try {
      if (issues.length === 0) parse(value);
    } catch (error) {
      if (!(error instanceof PlatformError)) throw error;
      issues.push({ code: 'custom', message: explain(error), input: value });
    }
  };
}
