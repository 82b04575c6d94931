import type { Problem } from '../examination.ts';
import { describeRun } from './describe-run.ts';
import { latestResult } from './history.ts';
import type { RunsOf } from './run-types.ts';
import type { App } from '../ledger/apps/app-types.ts';
import { jobsOf } from '../ledger/jobs/jobs-of.ts';

/** A finding for each job whose latest run failed, was lost or was missed. */
export function jobProblems(app: App, runsOf: RunsOf): readonly Problem[] {
  return jobsOf(app).flatMap((job): Problem[] => {
    const last = latestResult(runsOf(job.id));
    if (last === undefined || last.state === 'succeeded') return [];
    const message = `App "${app.name}": ${describeRun(job, last)}`;
    const hint = `Fix the cause, then run \`kith schedule:run ${job.id} --tail -a ${app.name}\``;
    return [
      {
        id: 'job_failed',
        severity: 'warning',
        message,
        hint,
        remedy: { type: 'run_job', app: app.name, id: job.id },
      },
    ];
  });
}
