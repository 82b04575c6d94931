import { defineCommand } from '../lib/line/command.ts';
import { printNetworks } from '../lib/network/networks.ts';

export default defineCommand({
  async run({ api, screen }) {
    printNetworks(screen, await api.get('/kith/networks'));
  },
});
