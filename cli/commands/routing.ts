import { defineCommand } from '../lib/line/command.ts';
import { printRouting } from '../lib/network/routing.ts';

export default defineCommand({
  ofApp: true,
  async run(context) {
    const routing = await context.api.get(`/kith${await context.appPath('/routing')}`);
    printRouting(context.screen, await context.app(), routing);
  },
});
