import { defineCommand } from '../lib/line/command.ts';
import { showVars } from '../lib/config-vars.ts';
import { shellLine } from '../lib/env-file.ts';

export default defineCommand({
  ofApp: true,
  flags: { shell: { kind: 'boolean', short: 's', summary: 'print KEY=value lines that a shell can read' } },
  examples: ['kith config --shell > .env'],
  async run(context) {
    const { api, screen, flags } = context;
    const vars = await api.get(await context.appPath('/config-vars'));
    if (screen.isJson) return screen.json(vars);
    if (flags.shell) {
      for (const [key, value] of Object.entries(vars)) screen.raw(shellLine(key, value));
      return;
    }
    screen.heading(`${await context.app()} Config Vars`);
    screen.line();
    showVars(context, vars);
  },
});
