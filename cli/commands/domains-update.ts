import { certsPath, warnOfCert } from '../lib/network/certs.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: { hostname: { is: 'required', summary: 'www.example.com' } },
  flags: {
    cert: { value: 'NAME', summary: 'certificate to use, or `any` to pick a matching one automatically' },
  },
  async run(context) {
    const { api, screen, args, flags } = context;
    if (flags.cert === undefined) {
      throw new UsageError(
        'No certificate specified',
        'Add --cert NAME. List certificates with `kith certs -a APP`',
      );
    }
    const path = await context.appPath(`/domains/${encodeURIComponent(args.hostname)}`);
    const endpoint = flags.cert === 'any' ? null : flags.cert;
    const domain = await screen.progress(`Updating ${screen.paintErr.green(args.hostname)}`, () =>
      api.patch(path, { sni_endpoint: endpoint }),
    );
    if (domain.sni_endpoint !== null) {
      const cert = await api.get(certsPath(await context.app(), domain.sni_endpoint.id));
      warnOfCert(screen, cert, [domain]);
    }
    if (screen.isJson) screen.json(domain);
  },
});
