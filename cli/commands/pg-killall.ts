import { ENGINES } from '../../src/lib/databases/engines.ts';
import { findDatabase } from '../lib/data/databases/databases.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: { addon: { is: 'optional', summary: 'add-on name or attachment name' } },
  details:
    'Open transactions are rolled back, and a running dump or restore of this add-on fails. Other add-ons keep their connections.',
  async run(context) {
    const { api, screen, args } = context;
    const addon = await findDatabase(context, ENGINES.postgresql, args.addon);
    await screen.finalStep(`Closing all connections of ${screen.paintErr.cyan(addon.name)}`, () =>
      api.post(`/kith/addons/${addon.id}/actions/killall`),
    );
  },
});
