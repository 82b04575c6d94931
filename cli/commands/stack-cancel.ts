import { afterRestarts, printRuntimes } from '../lib/deploys/host-runtimes.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  details:
    'Finished images stay, and hosts that have a stack keep using containers. Other hosts return to processes, unless an app runs an image.',
  async run({ api, screen }) {
    const found = await afterRestarts(api, screen, await api.delete('/kith/stacks/order'));
    if (screen.isJson) return screen.json(found);
    printRuntimes(screen, found.hosts);
  },
});
