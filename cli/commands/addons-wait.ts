import { namedAddon, untilProvisioned } from '../lib/data/addons.ts';
import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { APP_FLAGS } from '../lib/line/specs.ts';

export default defineCommand({
  args: { addon: { is: 'required', summary: 'add-on name or attachment name' } },
  flags: APP_FLAGS,
  async run(context) {
    const { api, screen, args, world } = context;
    const addon = await namedAddon(context, args.addon);
    const ready = await screen.progress(`Waiting for ${screen.paintErr.cyan(addon.name)}`, () =>
      untilProvisioned(api, world, addon),
    );
    if (screen.isJson) return screen.json(ready);
    if (ready.state !== 'provisioned') throw new CliError(`${ready.name} could not be created`);
    screen.line(
      `Created ${ready.name}${ready.config_vars.length === 0 ? '' : ` as ${ready.config_vars.join(', ')}`}`,
    );
  },
});
