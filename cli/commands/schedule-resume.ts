import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  details: 'Runs that were due during the pause are skipped.',
  async run(context) {
    const { api, screen } = context;
    const path = `/kith${await context.appPath('/job-pause')}` as const;
    const label = `Resuming the scheduled jobs of ${screen.app(await context.app())}`;
    await screen.finalStep(label, () => api.put(path, { paused: false }));
  },
});
