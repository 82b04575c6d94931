import { defineCommand } from '../lib/line/command.ts';
import { printZones } from '../lib/network/zones.ts';

export default defineCommand({
  args: { zone: { is: 'required', summary: 'domain, such as team.example.com' } },
  flags: { user: { value: 'EMAIL', summary: 'user who may add names in the zone' } },
  examples: ['kith zones:add example.com', 'kith zones:add team.example.com --user ada@example.com'],
  async run({ api, args, flags, screen }) {
    const { user = null } = flags;
    const zones = await screen.progress(
      user === null ? `Reserving ${args.zone}` : `Delegating ${args.zone} to ${user}`,
      () => api.post('/kith/zones', { name: args.zone, user }),
    );
    printZones(screen, zones);
  },
});
