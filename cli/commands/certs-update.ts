import {
  PAIR_ARGS,
  certsPath,
  findCert,
  listDomains,
  printCert,
  readPair,
  warnOfCert,
} from '../lib/network/certs.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';

export default defineCommand({
  ofApp: true,
  args: PAIR_ARGS,
  flags: {
    name: { value: 'NAME', summary: 'certificate to replace (required if the app has several)' },
    confirm: confirmFlag('APP', 'app name, to confirm'),
  },
  details: 'New connections use the new certificate. Open connections are not affected.',
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const app = await context.app();
    const pair = readPair(args.crt, args.key);
    const { id, name } = await findCert(api, app, flags.name);
    await confirm(world, [app, name], flags.confirm, `This replaces the certificate ${name} of ⬢ ${app}`);
    const cert = await screen.progress(`Replacing ${name} of ${screen.app(app)}`, () =>
      api.patch(certsPath(app, id), pair),
    );
    const domains = await listDomains(api, await context.appPath());
    warnOfCert(screen, cert, domains);
    if (screen.isJson) return screen.json(cert);
    printCert(screen, cert, domains, world.now());
  },
});
