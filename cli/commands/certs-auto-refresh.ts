import { acmDomains } from '../lib/network/acm.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  details:
    'Retries failed orders immediately, for example after you fix a DNS record. Valid certificates are renewed on their normal schedule.',
  async run(context) {
    const { api, screen } = context;
    const appPath = await context.appPath();
    const app = await screen.progress(
      `Refreshing automatic certificates of ${screen.app(await context.app())}`,
      () => api.patch(`${appPath}/acm`, { acm_refresh: true }),
    );
    if (screen.isJson) screen.json({ acm: app.acm, domains: await acmDomains(api, appPath) });
  },
});
