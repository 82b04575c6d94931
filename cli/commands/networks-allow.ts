import { defineCommand } from '../lib/line/command.ts';
import { printNetworks } from '../lib/network/networks.ts';

export default defineCommand({
  args: { network: { is: 'required', summary: 'address, or network like 192.168.1.0/24' } },
  async run({ api, args, screen }) {
    const body = { network: args.network, allowed: true };
    printNetworks(
      screen,
      await screen.progress(`Allowing ${args.network}`, () => api.put('/kith/networks', body)),
    );
  },
});
