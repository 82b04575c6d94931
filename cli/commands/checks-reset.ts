import { checkPath, printChecks, TYPE_ARG } from '../lib/dynos/health-checks.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: TYPE_ARG,
  details:
    'Undoes `kith checks:set` and `kith checks:set --off`, and replaces the dynos that started with that setting.',
  async run(context) {
    const { api, screen, args } = context;
    const app = await context.app();
    const reply = await screen.progress(
      `Resetting health checks for ${args.type} of ${screen.app(app)}`,
      () => api.delete(checkPath(app, args.type)),
    );
    if (screen.isJson) screen.json(reply);
    else if (reply.checks.length > 0) printChecks(screen, [reply]);
  },
});
