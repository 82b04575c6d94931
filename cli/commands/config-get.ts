import { defineCommand } from '../lib/line/command.ts';
import { shellLine } from '../lib/deploys/env-file.ts';
import { storedName } from '../../src/lib/settings/dotted-names.ts';
import { readVars, SITE_VARS_FLAG } from '../lib/sites/site-vars.ts';
import { warnOfUnusedVars } from '../lib/deploys/serving-release.ts';

export default defineCommand({
  ofApp: true,
  args: { key: { is: 'required' }, more: { is: 'rest', summary: 'names of other config vars' } },
  flags: {
    shell: { kind: 'boolean', short: 's', summary: 'print KEY=value lines that a shell can read' },
    site: SITE_VARS_FLAG,
  },
  async run(context) {
    const { screen, args, flags } = context;
    const keys = [args.key, ...args.more];
    const vars = await readVars(context, flags.site);
    if (flags.site === undefined) await warnOfUnusedVars(context, keys.map(storedName));
    const valueOf = (key: string): string | null =>
      Object.hasOwn(vars, storedName(key)) ? (vars[storedName(key)] ?? '') : null;
    if (screen.isJson) {
      const all = Object.fromEntries(keys.map((key) => [key, valueOf(key)]));
      return screen.json(keys.length === 1 ? valueOf(args.key) : all);
    }
    for (const key of keys) {
      const value = valueOf(key) ?? '';
      screen.raw(flags.shell ? shellLine(storedName(key), value) : value);
    }
  },
});
