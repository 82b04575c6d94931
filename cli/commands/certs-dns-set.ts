import { printAcme } from '../lib/network/acme.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { zones: { is: 'required', summary: 'domains that the hook manages, separated by commas' } },
  flags: {
    webhook: { value: 'URL', summary: 'post each record to URL/present and URL/cleanup' },
    command: {
      kind: 'boolean',
      summary: 'run the program dns-hook, which every host needs in its data directory',
    },
    delay: { value: 'SECONDS', summary: 'time for a record to reach all name servers (default: 60)' },
  },
  details:
    'Certificates for these domains and their subdomains are then verified with DNS-01, which allows wildcards and needs no open port. Replaces the previous hook.',
  examples: [
    'kith certs:dns:set example.com --command',
    'kith certs:dns:set example.com --webhook https://me:SECRET@dns.example.com',
  ],
  async run({ api, screen, args, flags, world }) {
    const { webhook = null, command, delay = '60' } = flags;
    if (command === (webhook !== null)) throw new UsageError('Expected either --webhook URL or --command');
    if (!/^\d+$/.test(delay)) throw new UsageError(`Expected --delay in seconds, got "${delay}"`);
    const body = { zones: args.zones.split(','), webhook_url: webhook, wait_seconds: Number(delay) };
    const acme = await screen.progress('Saving the DNS hook', () => api.put('/kith/acme/dns', body));
    if (screen.isJson) return screen.json(acme);
    printAcme(screen, acme, world.now());
  },
});
