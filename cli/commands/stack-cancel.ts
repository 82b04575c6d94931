import { printRuntimes } from '../lib/host-runtimes.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  details: 'Finished images stay, and hosts that use containers keep using them.',
  async run({ api, screen }) {
    const found = await api.delete('/kith/stacks/order');
    if (screen.isJson) return screen.json(found);
    printRuntimes(screen, found.hosts);
  },
});
