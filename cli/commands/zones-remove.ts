import { defineCommand } from '../lib/line/command.ts';
import { printZones } from '../lib/network/zones.ts';

export default defineCommand({
  args: { zone: { is: 'required', summary: 'zone that `kith zones:add` added' } },
  flags: {
    user: { value: 'EMAIL', summary: 'remove only this user, and keep the zone reserved' },
  },
  details:
    'Apps keep the domains that they have, but the DNS hook stops renewing certificates for users who lose a zone. `kith doctor` lists those domains.',
  async run({ api, args, flags, screen }) {
    const { user } = flags;
    const path = `/kith/zones/${encodeURIComponent(args.zone)}` as const;
    const zones = await screen.progress(
      user === undefined ? `Removing ${args.zone}` : `Removing ${user} from ${args.zone}`,
      () => api.delete(user === undefined ? path : `${path}/users/${encodeURIComponent(user)}`),
    );
    printZones(screen, zones);
  },
});
