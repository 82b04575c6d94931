import type { JobRun, RunsOf } from '../dynos/jobs/run-types.ts';
import type { Job } from '../ledger/jobs/job-types.ts';

/** The runs of scheduled jobs. */
export interface Jobs {
  /** Reads this peer's copy of the history. */
  readonly runsOf: RunsOf;
  /** Why the job could not run now, or null if it could. */
  problemOf(job: Job): string | null;
  /** Starts a run outside the schedule, once per `id`. Resolves when its dyno has started. */
  runNow(job: Job, id: string): Promise<JobRun>;
}
