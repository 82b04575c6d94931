import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { readSecret } from '../lib/line/prompt.ts';
import { changeSetting, SETTING_ARGS } from '../lib/data/provider-settings.ts';

export default defineCommand({
  args: SETTING_ARGS,
  details:
    'Prompts for the value or reads it from stdin. Settings can contain passwords, and other users could see those on a command line.',
  examples: ['kith providers:set kith-postgresql server', 'kith providers:set kith-redis server < redis-url'],
  async run(context) {
    const { args, world } = context;
    const value = await readSecret(world, `${args.name} of ${args.provider}: `);
    if (value === '') {
      throw new UsageError(
        'No value was given',
        'Type the value or pipe it in. To remove the setting, run `kith providers:unset PROVIDER NAME`',
      );
    }
    await changeSetting(context, args, value);
  },
});
