import { listTrash, untilDestroyed } from '../lib/data/addon-trash.ts';
import { addonPath, namedAddon } from '../lib/data/addons.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { APP_FLAGS } from '../lib/line/specs.ts';
import { confirm } from '../lib/line/confirm.ts';

export default defineCommand({
  args: { addon: { is: 'required', summary: 'add-on name or attachment name' } },
  flags: {
    ...APP_FLAGS,
    force: {
      kind: 'boolean',
      short: 'f',
      summary: 'destroy the add-on even if it is attached to other apps',
    },
    wait: { kind: 'boolean', summary: 'wait until the add-on is gone, and its data is in the trash' },
    confirm: confirmFlag('APP', 'name of the app that owns the add-on, to confirm'),
  },
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const addon = await namedAddon(context, args.addon);
    await confirm(
      world,
      [addon.app.name, addon.name],
      flags.confirm,
      `This destroys ${addon.name} on ⬢ ${addon.app.name} and all its data`,
    );
    const gone = await screen.progress(
      `Destroying ${screen.paintErr.cyan(addon.name)} on ${screen.app(addon.app.name)}`,
      async () => {
        const going = await api.delete(addonPath(addon), { force: flags.force });
        return flags.wait ? untilDestroyed(api, world, going) : going;
      },
      ({ state }) => (state === 'deprovisioned' ? 'done' : 'deprovisioning in the background'),
    );
    if (screen.isJson) return screen.json(gone);
    const kept = (await listTrash(api)).find(({ id }) => id === gone.id);
    if (kept === undefined) return;
    if (kept.fault === null) {
      screen.line(`Its data is kept for a week. To restore it: kith backups:restore ${gone.name}`);
    } else {
      screen.warn(`Its database still exists because it could not be copied to the trash: ${kept.fault}`);
    }
  },
});
