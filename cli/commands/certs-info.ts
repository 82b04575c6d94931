import { findCert, listDomains, printCert } from '../lib/network/certs.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  flags: {
    name: { value: 'NAME', summary: 'certificate name (required if the app has several)' },
  },
  async run(context) {
    const { api, screen, flags, world } = context;
    const cert = await findCert(api, await context.app(), flags.name);
    if (screen.isJson) return screen.json(cert);
    const domains = await listDomains(api, await context.appPath());
    printCert(screen, cert, domains, world.now());
  },
});
