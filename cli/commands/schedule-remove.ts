import { JOB_ARG, jobsPath } from '../lib/dynos/jobs.ts';
import { defineCommand } from '../lib/line/command.ts';
import { jobName } from '../../src/lib/text/job-name.ts';

export default defineCommand({
  ofApp: true,
  args: { job: JOB_ARG },
  details: 'A run that has started continues. Stop it with `kith ps:stop`.',
  async run(context) {
    const { api, screen, args } = context;
    const path = await jobsPath(context, args.job);
    await screen.finalStep(
      `Removing a job from ${screen.app(await context.app())}`,
      () => api.delete(path),
      (removed) => `done, ${jobName(removed)}`,
    );
  },
});
