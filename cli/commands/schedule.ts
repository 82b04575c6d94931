import type { JobResource, JobRunResource } from '../../src/api/dynos/job.ts';
import { JOB_ARG, jobsPath, jobTime, nextRunText, warnOfProblem } from '../lib/dynos/jobs.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import type { Context } from '../lib/line/context.ts';
import { formatDuration } from '../../src/lib/text/duration.ts';
import { jobName } from '../../src/lib/text/job-name.ts';

const RUNS_PER_JOB = 3;

export default defineCommand({
  ofApp: true,
  args: { job: { ...JOB_ARG, is: 'optional' } },
  flags: { dyno: { value: 'DYNO', summary: "with an id, show the last lines of this dyno's run" } },
  details:
    "With an id, shows the job's settings, its whole history, and the last lines of its latest run and latest failure. Times are in the job's time zone.",
  async run(context) {
    const { api, screen, args, flags } = context;
    if (flags.dyno !== undefined && args.job === undefined)
      throw new UsageError('--dyno needs the id of a job', 'List the jobs with `kith schedule -a APP`');
    if (args.job !== undefined) {
      const job = await api.get(await jobsPath(context, args.job));
      if (screen.isJson)
        return screen.json({ ...job, runs: job.runs.filter(({ dyno }) => dyno === (flags.dyno ?? dyno)) });
      showJob(context, job);
      return showLastLines(context, job, flags.dyno);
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
    const failed = jobs.find(({ runs }) => runs.some(({ state }) => state === 'failed'));
    if (failed !== undefined)
      screen.note(`See the last lines of a job with \`kith schedule ${failed.id} -a APP\``);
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

/** On stderr, because scripts search the history on stdout for words that a job may print too. */
function showLastLines({ screen }: Context, job: JobResource, dyno: string | undefined): void {
  const runs = job.runs.filter((run) => run.last_lines !== undefined && run.dyno === (dyno ?? run.dyno));
  if (dyno !== undefined && runs.length === 0) screen.warn(`No live host has lines of the dyno "${dyno}"`);
  const failure = runs.find(({ state }) => state !== 'succeeded');
  const shown = runs.filter((run, at) => at === 0 || run === failure);
  for (const run of shown) {
    screen.note('');
    screen.note(
      `The last lines of ${run.dyno} (${jobTime(job, run.scheduled_at)}, ${run.reason ?? run.state}):`,
    );
    screen.quote(run.last_lines ?? []);
  }
  const other = runs.find((run) => !shown.includes(run));
  if (other !== undefined)
    screen.note(`See another run with \`kith schedule ${job.id} --dyno ${other.dyno} -a APP\``);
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
