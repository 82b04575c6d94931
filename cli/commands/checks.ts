import { printChecks } from '../lib/dynos/health-checks.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  details:
    "A setting from `kith checks:set` overrides app.json, which overrides the image's HEALTHCHECK. `kith ps` shows the dynos that fail a check.",
  async run(context) {
    const { api, screen } = context;
    const all = await api.get(`/kith${await context.appPath('/health-checks')}`);
    if (screen.isJson) return screen.json(all);
    if (all.some((each) => each.source !== null || each.has_setting)) return printChecks(screen, all);
    screen.hint(
      `No health checks on ${screen.app(await context.app())}. Add one: kith checks:set web --path /health -a APP`,
    );
  },
});
