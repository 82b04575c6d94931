import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  details:
    'Recomputes the hash and checks the signature of every release back to v1. Exits with status 1 if it finds a problem.',
  async run(context) {
    const { api, screen } = context;
    const app = await context.app();
    const found = await screen.progress(
      `Verifying the releases of ${screen.app(app)}`,
      () => api.get(`/kith/apps/${encodeURIComponent(app)}/verify`, { timeoutMs: 10 * 60_000 }),
      ({ checked }) => `done, ${checked} checked`,
    );
    if (screen.isJson) screen.json(found);
    else if (found.problems.length === 0) screen.line('All hashes and signatures are valid.');
    else for (const problem of found.problems) screen.line(`${screen.paint.red('!')} ${problem}`);
    return found.problems.length === 0 ? 0 : 1;
  },
});
