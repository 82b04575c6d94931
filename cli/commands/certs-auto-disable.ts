import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';

export default defineCommand({
  ofApp: true,
  flags: { confirm: confirmFlag('APP', 'app name, to confirm') },
  details:
    "Removes the automatic certificates immediately. Browsers will show warnings for the app's domains until you add other certificates.",
  async run(context) {
    const { api, screen, flags, world } = context;
    const app = await context.app();
    await confirm(world, app, flags.confirm, `This removes the automatic certificates of ⬢ ${app}`);
    const appPath = await context.appPath();
    const shown = await screen.progress(`Disabling automatic certificates on ${screen.app(app)}`, () =>
      api.delete(`${appPath}/acm`),
    );
    if (screen.isJson) screen.json({ acm: shown.acm });
  },
});
