import type { JobResource } from '../../../src/api/dynos/job.ts';
import type { Context } from '../line/context.ts';
import { formatDuration } from '../../../src/lib/text/duration.ts';
import { jobName } from '../../../src/lib/text/job-name.ts';

export const JOB_ARG = { is: 'required', summary: 'id of the job, from `kith schedule`' } as const;

export function jobsPath(context: Context): Promise<`/kith/apps/${string}/jobs`>;
export function jobsPath(context: Context, job: string): Promise<`/kith/apps/${string}/jobs/${string}`>;
export async function jobsPath(context: Context, job?: string): Promise<string> {
  return `/kith${await context.appPath(job === undefined ? '/jobs' : `/jobs/${encodeURIComponent(job)}`)}`;
}

/** `2027-01-02 03:00`, in the job's zone so that it matches the schedule. Swedish dates have this form. */
export function jobTime(job: JobResource, iso: string): string {
  return new Date(iso).toLocaleString('sv-SE', { timeZone: job.time_zone }).replace(/:00$/, '');
}

export function nextRunText(job: JobResource): string {
  if (job.paused === true) return 'paused';
  const next = job.next_run_at;
  return next === null
    ? 'never'
    : `${jobTime(job, next)} (in ${formatDuration(Date.parse(next) - Date.now())})`;
}

export function warnOfProblem({ screen }: Context, job: JobResource): void {
  if (job.problem !== null) screen.warn(`Job ${jobName(job)} cannot run now: ${job.problem}`);
}
