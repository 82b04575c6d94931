import { defineCommand } from '../lib/line/command.ts';
import { printUpgrade, readUpgrade, watchUpgrade } from '../lib/hosts/upgrade/progress.ts';

export default defineCommand({
  flags: { wait: { kind: 'boolean', summary: 'follow the upgrade to its end; exit with 1 if it fails' } },
  async run(context) {
    const upgrade = await readUpgrade(context);
    if (context.flags.wait) await watchUpgrade(context, upgrade);
    else printUpgrade(context, upgrade);
  },
});
