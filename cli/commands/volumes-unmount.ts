import { defineCommand } from '../lib/line/command.ts';
import { volumesPath } from '../lib/data/volumes.ts';

export default defineCommand({
  ofApp: true,
  args: { name: { is: 'required', summary: 'name or id' } },
  details: 'The volume keeps its files. The dynos restart without it and can then run on any host.',
  async run(context) {
    const { api, screen, args } = context;
    const app = await context.app();
    await screen.finalStep(`Unmounting ${screen.paintErr.cyan(args.name)} on ${screen.app(app)}`, () =>
      api.patch(volumesPath(app, args.name), { mount: null }),
    );
  },
});
