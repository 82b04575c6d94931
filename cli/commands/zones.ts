import { defineCommand } from '../lib/line/command.ts';
import { printZones } from '../lib/network/zones.ts';

export default defineCommand({
  details:
    'A zone is a domain with all names below it. Only admins and the users that a zone is delegated to can add its names to apps. Under the domain of all apps, free names stay open to everyone.',
  async run({ api, screen }) {
    printZones(screen, await api.get('/kith/zones'));
  },
});
