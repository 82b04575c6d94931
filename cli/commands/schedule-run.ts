import { JOB_ARG, jobsPath } from '../lib/dynos/jobs.ts';
import { defineCommand } from '../lib/line/command.ts';
import { tailOneOff } from '../lib/dynos/run/tail-one-off.ts';
import { jobName } from '../../src/lib/text/job-name.ts';

export default defineCommand({
  ofApp: true,
  args: { job: JOB_ARG },
  flags: {
    tail: {
      kind: 'boolean',
      short: 't',
      summary: "stream the dyno's log until it exits, then exit with its status",
    },
  },
  details: 'The run is extra: it does not change the schedule, and needs no majority.',
  async run(context) {
    const { api, screen, args, flags } = context;
    const app = await context.app();
    const path = await jobsPath(context, args.job);
    // If this fails, the next request either says why or succeeds.
    const name = await api.get(path).then(jobName, () => args.job);
    const run = await screen.progress(
      `Running job ${name} on ${screen.app(app)}`,
      () => api.post(`${path}/runs`, {}),
      ({ dyno }) => `done, ${dyno}`,
    );
    if (flags.tail && run.dyno !== null) return tailOneOff(context, run.dyno);
    if (screen.isJson) return screen.json(run);
    screen.note(`Run \`kith logs --app ${app} --dyno ${run.dyno}\` to see its output.`);
  },
});
