import { LETS_ENCRYPT } from '../../src/api/certificates/acme.ts';
import type { BodyAt } from '../../src/api/client.ts';
import { printAcme } from '../lib/network/acme.ts';
import { readPem } from '../lib/network/certs.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { email: { is: 'optional', summary: 'contact address to give to the certificate authority' } },
  flags: {
    agree: { kind: 'boolean', summary: "agree to the authority's terms of service" },
    directory: { value: 'URL', summary: "the authority's ACME directory (default: Let's Encrypt)" },
    ca: { value: 'FILE', summary: 'CA certificate (PEM) to trust for a private ACME directory' },
  },
  examples: [
    'kith certs:issuer:set ops@example.com --agree',
    'kith certs:issuer:set --agree --directory https://ca.lan/acme --ca root.pem',
  ],
  details:
    'Applies to the whole cluster and requires the admin role. The ACME account is created when the first certificate is ordered.',
  async run({ api, screen, args, flags, world }) {
    const directory = flags.directory ?? LETS_ENCRYPT;
    if (!flags.agree) {
      throw new UsageError(
        `You must agree to the terms of service of the certificate authority at ${directory}`,
        'Read the terms, then add --agree',
      );
    }
    const body: BodyAt<'PUT', '/kith/acme'> = {
      email: args.email ?? null,
      terms_agreed: true,
      directory_url: directory,
      ca: flags.ca === undefined ? null : readPem(flags.ca),
    };
    const acme = await screen.progress('Saving ACME settings', () => api.put('/kith/acme', body));
    if (screen.isJson) return screen.json(acme);
    printAcme(screen, acme, world.now());
  },
});
