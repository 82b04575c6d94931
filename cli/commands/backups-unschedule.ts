import { backupSchedulePath } from '../lib/data/backups.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { schedule: { is: 'required', summary: 'id from `kith backups`' } },
  details: 'Existing backups stay until you delete them with `kith backups:destroy`.',
  async run({ api, screen, args }) {
    const ended = await screen.progress(`Ending the schedule ${args.schedule}`, () =>
      api.delete(backupSchedulePath(args.schedule)),
    );
    if (screen.isJson) screen.json(ended);
  },
});
