import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  details: 'Runs in progress continue, and `kith schedule:run` still works.',
  async run(context) {
    const { api, screen } = context;
    const path = `/kith${await context.appPath('/job-pause')}` as const;
    const label = `Pausing the scheduled jobs of ${screen.app(await context.app())}`;
    await screen.finalStep(label, () => api.put(path, { paused: true }));
  },
});
