import { defineCommand } from '../lib/line/command.ts';
import { NO_WAIT, printUpgrade, watchUpgrade } from '../lib/hosts/upgrade/progress.ts';

export default defineCommand({
  flags: { 'no-wait': NO_WAIT },
  async run(context) {
    const upgrade = await context.api.post('/kith/upgrade/retries');
    if (context.flags['no-wait']) printUpgrade(context, upgrade);
    else await watchUpgrade(context, upgrade);
  },
});
