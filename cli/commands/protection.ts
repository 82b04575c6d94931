import { showPolicy } from '../lib/data/policy.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  details:
    'Also lists the data that the policy cannot protect fully, and the data that has opted out. Only admins can run this.',
  async run({ api, screen }) {
    const plan = await api.post('/kith/protection/preview', {});
    showPolicy(screen, plan);
    if (plan.failover && plan.pace === undefined)
      screen.note(
        'New clusters wait five minutes for a silent host, so that a reboot loses no writes. To do the same, run `kith protection:set failover=patient`',
      );
    if (!plan.copies && !plan.backups)
      screen.note('To see what the policy would do, run `kith protection:set on --dry-run`');
  },
});
