import { acmDomains, printAcm, untilOrdered, WAIT_FLAG } from '../lib/network/acm.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  flags: WAIT_FLAG,
  async run(context) {
    const { api, screen, flags, world } = context;
    const appPath = await context.appPath();
    const { acm } = await api.get(appPath);
    const domains = flags.wait && acm ? await untilOrdered(api, appPath) : await acmDomains(api, appPath);
    if (screen.isJson) return screen.json({ acm, domains });
    const app = screen.app(await context.app());
    if (!acm) {
      screen.line(`Automatic certificates are disabled on ${app}.`);
      return screen.hint(
        'Enable them with `kith certs:auto:enable -a APP`, or add your own with `kith certs:add CRT KEY -a APP`',
      );
    }
    screen.line(`Automatic certificates are enabled on ${app}.`);
    printAcm(screen, domains, world.now());
  },
});
