import { addonPath, namedAddon, formatPrice } from '../lib/data/addons.ts';
import { defineCommand } from '../lib/line/command.ts';
import { APP_FLAGS } from '../lib/line/specs.ts';

export default defineCommand({
  args: {
    addon: { is: 'required', summary: 'add-on name or attachment name' },
    plan: { is: 'required', summary: 'new plan (larger or smaller), as SERVICE:PLAN or PLAN' },
  },
  flags: APP_FLAGS,
  async run(context) {
    const { api, screen, args } = context;
    const addon = await namedAddon(context, args.addon);
    const changed = await screen.progress(
      `Changing ${screen.paintErr.cyan(addon.name)} on ${screen.app(addon.app.name)} to ${args.plan}`,
      () => api.patch(addonPath(addon), { plan: { name: args.plan } }),
      ({ plan }) => `${plan.name}, ${formatPrice(plan.price.cents)}`,
    );
    if (screen.isJson) return screen.json(changed);
    if (changed.provision_message !== null) screen.line(changed.provision_message);
  },
});
