import { backupSchedulePath } from '../lib/data/backups.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { schedule: { is: 'required', summary: 'id of the schedule, from `kith backups`' } },
  details: 'The backup counts as failed. The next one starts at its scheduled time.',
  async run({ api, screen, args }) {
    await screen.finalStep(
      'Cancelling the backup',
      () => api.post(`${backupSchedulePath(args.schedule)}/cancel`),
      ({ cancelled }) => (cancelled ? 'done' : 'no reachable host reports one'),
    );
  },
});
