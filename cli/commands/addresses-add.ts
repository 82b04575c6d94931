import { printAddresses } from '../lib/network/addresses.ts';
import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { address: { is: 'required', summary: "unused IPv4 or IPv6 address of the hosts' network" } },
  flags: {
    app: { short: 'a', value: 'APP', summary: "make the address follow this app's dyno" },
  },
  details:
    "One host of that network holds the address, and another takes over when it fails. Point DNS names and port forwards at it. Choose an address outside your DHCP server's range.",
  examples: ['kith addresses:add 192.168.1.50', 'kith addresses:add 192.168.1.53 -a pihole'],
  async run({ api, args, flags, screen }) {
    const added = await screen.progress(`Adding ${args.address}`, () =>
      api.post('/kith/addresses', { address: args.address, app: flags.app ?? null }),
    );
    if (screen.isJson) screen.json(added);
    else printAddresses(screen, [added]);
    if (added.state === 'held') return;
    throw new CliError(`${added.address} was added, but no host holds it yet`, {
      hint: 'The hosts keep trying. See `kith doctor`',
    });
  },
});
