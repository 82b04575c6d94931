import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';
import { volumesPath } from '../lib/data/volumes.ts';

export default defineCommand({
  ofApp: true,
  args: { name: { is: 'required', summary: 'name or id' } },
  flags: {
    confirm: confirmFlag('NAME', 'volume name, to confirm'),
  },
  details: 'Unmount the volume first. Its files are kept for a week in the trash on its host.',
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const app = await context.app();
    const { id, name } = await api.get(volumesPath(app, args.name));
    await confirm(world, name, flags.confirm, `This destroys the volume ${name} of ⬢ ${app}`);
    await screen.finalStep(`Destroying ${name} of ${screen.app(app)}`, () =>
      api.delete(volumesPath(app, id)),
    );
  },
});
