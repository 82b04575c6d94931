import { listDomains } from '../lib/network/certs.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: {
    hostname: { is: 'optional', summary: 'domain to wait for (default: all custom domains of the app)' },
  },
  details: 'Domains are served as soon as they are added, so this command returns right away.',
  async run(context) {
    const { api, screen, args } = context;
    const appPath = await context.appPath();
    const domains =
      args.hostname === undefined
        ? (await listDomains(api, appPath)).filter(({ kind }) => kind === 'custom')
        : [await api.get(`${appPath}/domains/${encodeURIComponent(args.hostname)}`)];
    if (screen.isJson) return screen.json(domains);
    for (const { hostname } of domains) screen.line(`${hostname} is served`);
  },
});
