import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';
import { backupsPath } from '../lib/data/volumes.ts';

export default defineCommand({
  ofApp: true,
  args: { backup: { is: 'required', summary: 'backup id from `kith volumes:backups`' } },
  flags: {
    confirm: confirmFlag('ID', 'backup id, to confirm'),
  },
  details:
    'The peer that stores the backup frees the disk space at once, or within a day if it cannot be reached.',
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const app = await context.app();
    await confirm(world, args.backup, flags.confirm, `This deletes the backup ${args.backup} of ⬢ ${app}`);
    await screen.finalStep(`Destroying backup ${args.backup} of ${screen.app(app)}`, () =>
      api.delete(backupsPath(app, args.backup)),
    );
  },
});
