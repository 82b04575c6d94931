import { acmDomains, printAcm, untilOrdered, WAIT_FLAG } from '../lib/network/acm.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  flags: WAIT_FLAG,
  details:
    "Orders a certificate for each of the app's domains and renews it before it expires. A certificate that you added stays in use until 30 days before it expires.",
  async run(context) {
    const { api, screen, flags, world } = context;
    const appPath = await context.appPath();
    const app = await screen.progress(
      `Enabling automatic certificates on ${screen.app(await context.app())}`,
      () => api.post(`${appPath}/acm`, {}),
    );
    const domains = flags.wait ? await untilOrdered(api, appPath) : await acmDomains(api, appPath);
    if (screen.isJson) return screen.json({ acm: app.acm, domains });
    printAcm(screen, domains, world.now());
  },
});
