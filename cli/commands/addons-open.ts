import { namedAddon } from '../lib/data/addons.ts';
import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { APP_FLAGS } from '../lib/line/specs.ts';
import { PRINT_FLAG, showUrl } from '../lib/open-browser.ts';

export default defineCommand({
  args: { addon: { is: 'required', summary: 'add-on name or attachment name' } },
  flags: { ...APP_FLAGS, ...PRINT_FLAG },
  details:
    "The link signs you in to the provider's dashboard and is valid for five minutes. Do not share it.",
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const addon = await namedAddon(context, args.addon);
    const [attachment] = await api.get(`/addons/${addon.id}/addon-attachments`);
    if (screen.isJson) return screen.json(attachment ?? addon);
    if (addon.web_url === null) throw new CliError(`${addon.name} has no dashboard`);
    await showUrl({ world, screen }, addon.web_url, flags.print);
  },
});
