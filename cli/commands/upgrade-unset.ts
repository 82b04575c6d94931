import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { name: { is: 'required', summary: 'the setting to remove: key' } },
  examples: ['kith upgrade:unset key'],
  async run({ api, args, screen }) {
    if (args.name !== 'key') throw new UsageError(`Unknown setting "${args.name}". Available settings: key`);
    await screen.finalStep('Removing the pinned key', () => api.delete('/kith/upgrade/key'));
  },
});
