import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  details:
    "Forgets your choices for the app's live copies and their failover, such as `--failover auto`, and the backup schedules that you ended. The policy then decides again, so it removes the copies if it has copies=off. Your running schedules stay.",
  examples: ['kith protection:reset -a notes'],
  async run(context) {
    const { api, screen } = context;
    const app = await context.app();
    await screen.finalStep(`Returning the data of ${screen.app(app)} to the policy`, () =>
      api.delete(`/kith/apps/${encodeURIComponent(app)}/protection/opt-outs`),
    );
  },
});
