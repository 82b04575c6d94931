import { addonPath, namedAddon } from '../lib/data/addons.ts';
import { defineCommand } from '../lib/line/command.ts';
import { APP_FLAGS } from '../lib/line/specs.ts';

export default defineCommand({
  args: { addon: { is: 'required' }, name: { is: 'required', summary: 'new add-on name' } },
  flags: APP_FLAGS,
  async run(context) {
    const { api, screen, args } = context;
    const addon = await namedAddon(context, args.addon);
    const renamed = await api.patch(addonPath(addon), { name: args.name });
    if (screen.isJson) return screen.json(renamed);
    screen.line(`${addon.name} successfully renamed to ${renamed.name}.`);
  },
});
