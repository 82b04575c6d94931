import type { JobResource, JobRunResource } from '../../src/api/dynos/job.ts';
import { JOB_ARG, jobsPath, jobTime, nextRunText, warnOfProblem } from '../lib/dynos/jobs.ts';
import { defineCommand } from '../lib/line/command.ts';
import type { Context } from '../lib/line/context.ts';
import { formatDuration } from '../../src/lib/text/duration.ts';
import { jobName } from '../../src/lib/text/job-name.ts';

const RUNS_PER_JOB = 3;

export default defineCommand({
  ofApp: true,
  args: { job: { ...JOB_ARG, is: 'optional' } },
  details: "With an id, shows the job's settings and its whole history. Times are in the job's time zone.",
  async run(context) {
    const { api, screen, args } = context;
    if (args.job !== undefined) {
      const job = await api.get(await jobsPath(context, args.job));
      return screen.isJson ? screen.json(job) : showJob(context, job);
    }
    const jobs = await api.get(await jobsPath(context));
    if (screen.isJson) return screen.json(jobs);
    if (jobs.length === 0)
      return screen.hint(
        `No scheduled jobs on ${screen.app(await context.app())}. Add one with \`kith schedule:add SCHEDULE COMMAND -a APP\`.`,
      );
    screen.table(
      ['JOB', 'SCHEDULE', 'TIME ZONE', 'NEXT RUN', 'COMMAND'],
      jobs.map((job) => [job.id, job.schedule, job.time_zone, nextRunText(job), job.command]),
    );
    showRuns(context, jobs, RUNS_PER_JOB);
  },
});

function showJob(context: Context, job: JobResource): void {
  context.screen.heading(`Job ${jobName(job)}`);
  context.screen.facts({
    Id: job.id,
    Command: job.command,
    Schedule: `${job.schedule} (${job.time_zone})`,
    'Next run': nextRunText(job),
    Dyno: `${job.type} (${job.size})`,
    'Time limit':
      job.timeout_seconds % 3_600 === 0 ? `${job.timeout_seconds / 3_600}h` : `${job.timeout_seconds}s`,
    Overlap: job.concurrency_policy,
    'In a split': job.at_most_once ? 'runs at most once' : 'runs on each side',
    Source: job.source === 'user' ? 'schedule:add' : job.source,
  });
  showRuns(context, [job], Infinity);
}

function showRuns(context: Context, jobs: readonly JobResource[], perJob: number): void {
  const rows = jobs.flatMap((job) => job.runs.slice(0, perJob).map((run) => runRow(job, run)));
  context.screen.line();
  if (rows.length === 0) context.screen.line('No runs yet');
  else context.screen.table(['JOB', 'TIME', 'PEER', 'DYNO', 'TOOK', 'RESULT'], rows);
  for (const job of jobs) warnOfProblem(context, job);
}

function runRow(job: JobResource, run: JobRunResource): readonly string[] {
  const { started_at: start, ended_at: end, scheduled_until: until } = run;
  const state = until === null ? run.state : `${run.state} through ${jobTime(job, until)}`;
  return [
    job.id,
    jobTime(job, run.scheduled_at) + (run.manual ? ' (manual)' : ''),
    run.peer?.name ?? '',
    run.dyno ?? '',
    start === null || end === null || run.state === 'lost'
      ? ''
      : formatDuration(Date.parse(end) - Date.parse(start)),
    run.reason === null ? state : `${state}: ${run.reason}`,
  ];
}
