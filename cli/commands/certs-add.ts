import { PAIR_ARGS, certsPath, listDomains, printCert, readPair, warnOfCert } from '../lib/network/certs.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: PAIR_ARGS,
  flags: {
    'display-name': { value: 'TEXT', summary: 'descriptive name for the certificate' },
  },
  details: "Every peer then serves the certificate for the app's matching domains.",
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const app = await context.app();
    const body = { ...readPair(args.crt, args.key), display_name: flags['display-name'] };
    const cert = await screen.progress(`Adding a certificate to ${screen.app(app)}`, () =>
      api.post(certsPath(app), body),
    );
    const domains = await listDomains(api, await context.appPath());
    warnOfCert(screen, cert, domains);
    if (screen.isJson) return screen.json(cert);
    printCert(screen, cert, domains, world.now());
  },
});
