import type { Job } from '../../ledger/jobs/job-types.ts';
import type { JobRun } from './run-types.ts';
import { jobName } from '../../lib/text/job-name.ts';

/** Such as `Job "npm run report" (0 3 * * * UTC) failed: exited with status 1`. */
export function describeRun(job: Job, { state, reason }: JobRun): string {
  const verb =
    state === 'running' ? 'started' : state === 'failed' || state === 'succeeded' ? state : `was ${state}`;
  return `Job ${jobName(job)} (${job.cron} ${job.zone}) ${verb}${reason === null ? '' : `: ${reason}`}`;
}
