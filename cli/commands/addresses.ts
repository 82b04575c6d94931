import { printAddresses } from '../lib/network/addresses.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  details: 'Shows which host holds each address, which could take over, and why the others could not.',
  async run({ api, screen }) {
    const addresses = await api.get('/kith/addresses');
    if (screen.isJson) return screen.json(addresses);
    if (addresses.length > 0) return printAddresses(screen, addresses);
    screen.note('No floating addresses. Add one with `kith addresses:add ADDRESS`');
  },
});
