import { printHttps } from '../lib/network/https.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  async run(context) {
    await printHttps(context, await context.api.get('/kith/https'));
  },
});
