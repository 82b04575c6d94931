import { hasPrivateEnding } from '../../src/ledger/https/private-names.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: { hostname: { is: 'required', summary: 'www.example.com, or *.example.com for all subdomains' } },
  flags: {
    cert: { value: 'NAME', summary: 'certificate to use (default: any that matches)' },
  },
  async run(context) {
    const { api, screen, args, flags } = context;
    const path = await context.appPath('/domains');
    const domain = await screen.progress(
      `Adding ${screen.paintErr.green(args.hostname)} to ${screen.app(await context.app())}`,
      () => api.post(path, { hostname: args.hostname, sni_endpoint: flags.cert ?? null }),
    );
    if (screen.isJson) return screen.json(domain);
    screen.line(
      `Point the DNS record for ${domain.hostname} to a host, or to your floating address if you have one.`,
    );
    const isLocal = hasPrivateEnding(domain.hostname);
    // The domain has been added, and not everyone who may add one can list sites.
    const sites = await api.get('/kith/sites').catch(() => []);
    const entrance = sites.find(({ purpose, side }) => purpose === 'entrance' && side === 'office');
    if (entrance !== undefined && !isLocal)
      screen.line(`For visitors from the internet, point it to the entrance "${entrance.name}" instead.`);
    const routing = isLocal
      ? await api.get(`/kith${await context.appPath('/routing')}`).catch(() => null)
      : null;
    screen.line(
      routing !== null && routing.private_suffixes.length > 0
        ? `This domain is private: it answers only at home, unless \`kith routing -a ${await context.app()}\` has allowed networks.`
        : `A custom domain is public: it answers everyone who can reach a host, unless \`kith routing -a ${await context.app()}\` has allowed networks or a login.`,
    );
    const app = await api.get(await context.appPath()).catch(() => null);
    if (app?.direct_url !== undefined)
      screen.warn(
        `The app has no web dynos, so the router cannot serve it under this domain. It answers at ${app.direct_url}. To put it behind the router, set x-kith.http_port in its Compose file`,
      );
  },
});
