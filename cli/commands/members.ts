import { teamPath } from '../lib/access.ts';
import { defineCommand } from '../lib/line/command.ts';
import { formatMoment } from '../lib/print/time.ts';

export default defineCommand({
  details:
    'Admins can do everything. Members can create apps and view all apps. Viewers can only view. Collaborators see only the apps that they own or were added to (see `kith access`).',
  async run({ api, screen, world }) {
    const members = await api.get(await teamPath(api, '/members'));
    if (screen.isJson) return screen.json(members);
    screen.table(
      ['USER', 'ROLE', 'SINCE'],
      members.map(({ email, role, created_at }) => [email, role, formatMoment(created_at, world.now())]),
    );
  },
});
