import { backupSchedulePath } from '../lib/data/backups.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { schedule: { is: 'required', summary: 'id from `kith backups`' } },
  details:
    'Existing backups stay until you delete them with `kith backups:destroy`. The protection policy no longer backs up this volume or database either, until you run `kith protection:reset`. If the policy made the schedule for a target outside the cluster, only that one ends.',
  async run({ api, screen, args }) {
    const ended = await screen.progress(`Ending the schedule ${args.schedule}`, () =>
      api.delete(backupSchedulePath(args.schedule)),
    );
    for (const note of ended.notes ?? []) screen.warn(note);
    if (screen.isJson) screen.json(ended);
  },
});
