import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { setWarning } from '../lib/data/live-copies.ts';

export default defineCommand({
  ofApp: true,
  args: { name: { is: 'required', summary: 'name or id' }, key: { is: 'required', summary: 'the setting' } },
  examples: ['kith volumes:unset cache warn -a photos'],
  async run(context) {
    const { name, key } = context.args;
    if (key !== 'warn') throw new UsageError(`Unknown setting "${key}". Available settings: warn`);
    await setWarning(context, name, true);
  },
});
