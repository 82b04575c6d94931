import { backupSchedulePath } from '../lib/data/backups.ts';
import { defineCommand } from '../lib/line/command.ts';

/** The longest timer. A first backup can take days, and the agent ends one that stalls. */
const BACKUP_MS = 2 ** 31 - 1;

export default defineCommand({
  args: { schedule: { is: 'required', summary: 'id from `kith backups`' } },
  details: 'Waits for the backup. Exits with status 1 if it failed or is partial.',
  async run({ api, screen, args }) {
    const backup = await screen.progress(
      'Backing up',
      () =>
        api.post(`${backupSchedulePath(args.schedule)}/backups`, undefined, {
          timeoutMs: BACKUP_MS,
        }),
      ({ id, status }) => `${status}, ${id}`,
    );
    if (screen.isJson) screen.json(backup);
    else if (backup.error !== null) screen.line(backup.error);
    return backup.error === null ? 0 : 1;
  },
});
