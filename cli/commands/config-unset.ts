import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { patchConfig } from '../lib/deploys/config-vars.ts';
import { SITE_VARS_FLAG } from '../lib/sites/site-vars.ts';
import { storedName } from '../../src/lib/settings/dotted-names.ts';

export default defineCommand({
  ofApp: true,
  flags: { site: SITE_VARS_FLAG },
  args: { keys: { is: 'rest', summary: 'names of config vars' } },
  details: 'On a terminal, waits until the change is in use, or says why it is not. Scripts do not wait.',
  examples: ['kith config:unset DEBUG'],
  async run(context) {
    const { screen, args } = context;
    if (args.keys.length === 0) {
      throw new UsageError('No config var specified', 'Example: `kith config:unset KEY -a APP`');
    }
    const vars = await patchConfig(
      context,
      Object.fromEntries(args.keys.map((key) => [storedName(key), null])),
      'Unsetting',
      context.flags.site,
    );
    if (screen.isJson) screen.json(vars);
  },
});
