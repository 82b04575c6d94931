import { defineCommand } from '../lib/line/command.ts';
import { showVars } from '../lib/deploys/config-vars.ts';
import { shellLine } from '../lib/deploys/env-file.ts';
import { readVars, SITE_VARS_FLAG } from '../lib/sites/site-vars.ts';
import { warnOfUnusedVars } from '../lib/deploys/serving-release.ts';

export default defineCommand({
  ofApp: true,
  flags: {
    shell: { kind: 'boolean', short: 's', summary: 'print KEY=value lines that a shell can read' },
    site: SITE_VARS_FLAG,
  },
  examples: ['kith config --shell > .env'],
  async run(context) {
    const { screen, flags } = context;
    const vars = await readVars(context, flags.site);
    if (flags.site === undefined) await warnOfUnusedVars(context);
    if (screen.isJson) return screen.json(vars);
    if (flags.shell) {
      for (const [key, value] of Object.entries(vars)) screen.raw(shellLine(key, value));
      return;
    }
    screen.heading(
      `${await context.app()} Config Vars${flags.site === undefined ? '' : ` at ${flags.site}`}`,
    );
    screen.line();
    showVars(context, vars);
  },
});
