import { trashPath } from '../lib/data/addon-trash.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';

export default defineCommand({
  args: { addon: { is: 'required', summary: 'add-on name from `kith addons:trash`' } },
  flags: { confirm: confirmFlag('NAME', 'add-on name, to confirm') },
  details:
    'Deletes the copy in the trash. If the database could not be copied to the trash, the database itself is dropped.',
  async run({ api, screen, args, flags, world }) {
    await confirm(world, args.addon, flags.confirm, `This permanently deletes all data of ${args.addon}`);
    await screen.finalStep(`Removing the data of ${screen.paintErr.cyan(args.addon)}`, () =>
      api.delete(trashPath(args.addon)),
    );
  },
});
