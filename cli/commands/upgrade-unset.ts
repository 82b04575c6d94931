import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { name: { is: 'required', summary: 'the setting to remove: key' } },
  examples: ['kith upgrade:unset key'],
  async run({ api, args, screen }) {
    if (args.name !== 'key') throw new UsageError(`Unknown setting "${args.name}". Available settings: key`);
    const upgrade = await screen.progress('Removing the pinned key', () => api.delete('/kith/upgrade/key'));
    if (screen.isJson) screen.json(upgrade);
  },
});
