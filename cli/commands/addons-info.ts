import { namedAddon, formatPrice } from '../lib/data/addons.ts';
import { defineCommand } from '../lib/line/command.ts';
import { APP_FLAGS } from '../lib/line/specs.ts';
import { formatMoment } from '../lib/print/time.ts';

export default defineCommand({
  args: { addon: { is: 'required', summary: 'add-on name or attachment name' } },
  flags: APP_FLAGS,
  async run(context) {
    const { api, screen, args, world } = context;
    const addon = await namedAddon(context, args.addon);
    const attachments = await api.get(`/addons/${addon.id}/addon-attachments`);
    if (screen.isJson) return screen.json({ ...addon, attachments });
    screen.heading(addon.name);
    screen.facts({
      Plan: `${addon.plan.name} (${formatPrice(addon.plan.price.cents)})`,
      State: addon.state,
      App: addon.app.name,
      'Config vars': addon.config_vars.length === 0 ? undefined : addon.config_vars.join(', '),
      Attached: attachments.map(({ app, name }) => `${app.name}::${name}`).join(', '),
      Created: formatMoment(addon.created_at, world.now()),
      Message: addon.provision_message ?? undefined,
    });
  },
});
