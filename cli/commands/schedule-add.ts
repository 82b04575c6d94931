import { localZone } from '../../src/dynos/schedule/local-zone.ts';
import { JOB_SECONDS_MAX, OVERLAPS } from '../../src/ledger/jobs/job-types.ts';
import { jobsPath, nextRunText, warnOfProblem } from '../lib/dynos/jobs.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { parseDuration } from '../../src/lib/text/duration.ts';
import { jobName } from '../../src/lib/text/job-name.ts';
import { unchecked } from '../lib/api/unchecked.ts';
import { warnOfUnmounted } from '../lib/dynos/run/warn-of-unmounted.ts';
import { ONE_OFF_FLAGS } from '../lib/dynos/run/one-off.ts';

export default defineCommand({
  ofApp: true,
  args: {
    schedule: { is: 'required', summary: 'cron expression in quotes, or @hourly, @daily, @weekly, @monthly' },
    command: { is: 'required', summary: 'command in quotes, or a process type of the Procfile' },
  },
  flags: {
    'time-zone': { value: 'ZONE', summary: "such as Europe/Berlin (default: this computer's zone)" },
    'at-most-once': { kind: 'boolean', summary: 'run only if a majority of the peers agrees' },
    overlap: {
      value: 'POLICY',
      summary: 'if the previous run has not ended: forbid (default), allow or replace',
    },
    timeout: {
      value: 'DURATION',
      summary: 'stop a run after this long, such as 15m (default and maximum: 1d)',
    },
    size: { short: 's', value: 'SIZE', summary: 'dyno size' },
    type: { value: 'TYPE', summary: 'run with the volumes of this process type' },
    'skip-entrypoint': ONE_OFF_FLAGS['skip-entrypoint'],
  },
  details:
    "One peer runs the command in a one-off dyno, and the output goes to the app's log. If the cluster splits, each side runs the job, unless you give --at-most-once.",
  examples: [
    'kith schedule:add "0 3 * * *" "npm run report"',
    'kith schedule:add @monthly "rake invoices" --time-zone UTC --at-most-once',
  ],
  async run(context) {
    const { api, screen, args, flags } = context;
    if (flags.overlap !== undefined && !OVERLAPS.some((each) => each === flags.overlap))
      throw new UsageError(`--overlap takes forbid, allow or replace, found "${flags.overlap}"`);
    const body = {
      schedule: args.schedule,
      command: args.command,
      time_zone: flags['time-zone'] ?? localZone(),
      at_most_once: flags['at-most-once'],
      concurrency_policy: flags.overlap,
      timeout_seconds: flags.timeout === undefined ? null : parseTimeout(flags.timeout),
      size: flags.size,
      type: flags.type,
      ...(flags['skip-entrypoint'] && { skip_entrypoint: true }),
    };
    const path = await jobsPath(context);
    const job = await screen.progress(
      `Scheduling job ${jobName(args)} on ${screen.app(await context.app())}`,
      () => api.post(path, { ...body, concurrency_policy: unchecked(body.concurrency_policy) }),
    );
    warnOfUnmounted(context, job.unmounted);
    if (screen.isJson) return screen.json(job);
    screen.line(`Job ${job.id} runs at "${job.schedule}" in ${job.time_zone}. Next run: ${nextRunText(job)}`);
    warnOfProblem(context, job);
  },
});

function parseTimeout(text: string): number {
  const seconds = parseDuration(text) ?? 0;
  if (seconds >= 1 && seconds <= JOB_SECONDS_MAX) return seconds;
  throw new UsageError(`--timeout takes a duration from 1s to 1d, found "${text}"`);
}
