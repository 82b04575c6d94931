import { CONFIRM_DOMAIN, printHttps } from '../lib/network/https.ts';
import { defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';

export default defineCommand({
  args: { domain: { is: 'required', summary: 'a domain such as home.lan' } },
  flags: {
    public: { kind: 'boolean', summary: 'order a wildcard certificate with ACME, for a domain that you own' },
    ...CONFIRM_DOMAIN,
  },
  details:
    'Creates a certificate authority for this domain only, which each device installs once. With --public, devices install nothing, but you need `kith certs:issuer:set` and `kith certs:dns:set` first.',
  examples: ['kith certs:cluster:add home.lan', 'kith certs:cluster:add home.example.com --public'],
  async run({ api, screen, args, flags, world }) {
    const known = await api.get('/kith/https');
    const name = args.domain.toLowerCase().replaceAll(/^\*\.|\.$/g, '');
    if (known.domain !== null && (known.domain !== name || known.public !== flags.public))
      await confirm(world, known.domain, flags.confirm, `This replaces ${known.domain} and its certificates`);
    const https = await screen.progress(`Enabling HTTPS for ${args.domain}`, () =>
      api.put('/kith/https', { domain: args.domain, public: flags.public }),
    );
    await printHttps({ api, screen }, https);
  },
});
