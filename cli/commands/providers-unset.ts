import { defineCommand } from '../lib/line/command.ts';
import { changeSetting, SETTING_ARGS } from '../lib/data/provider-settings.ts';

export default defineCommand({
  args: SETTING_ARGS,
  examples: ['kith providers:unset kith-postgresql server'],
  run: (context) => changeSetting(context, context.args, null),
});
