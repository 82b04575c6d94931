import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { setWarning } from '../lib/data/live-copies.ts';

export default defineCommand({
  ofApp: true,
  args: {
    name: { is: 'required', summary: 'name or id' },
    setting: { is: 'required', summary: 'KEY=VALUE' },
  },
  details: 'With warn=off, `kith doctor` no longer warns that the volume has no copy on another host.',
  examples: ['kith volumes:set cache warn=off -a photos'],
  async run(context) {
    const { name, setting } = context.args;
    if (setting !== 'warn=on' && setting !== 'warn=off')
      throw new UsageError(`Expected warn=on or warn=off, got "${setting}"`);
    await setWarning(context, name, setting === 'warn=on');
  },
});
