import { teamPath } from '../lib/hosts/access.ts';
import { defineCommand } from '../lib/line/command.ts';
import { formatMoment } from '../lib/print/time.ts';
import { hideInternal } from '../lib/print/hide-internal.ts';

export default defineCommand({
  flags: {
    all: { kind: 'boolean', summary: "also show each host's own user, as pipes and --json always do" },
  },
  details:
    'Admins can do everything. Members can create apps and view all apps. Viewers can only view. Collaborators see only the apps that they own or were added to (see `kith access`).',
  async run({ api, screen, world, flags }) {
    const members = await api.get(await teamPath(api, '/members'));
    if (screen.isJson) return screen.json(members);
    hideInternal({ screen, flags }, members, "the hosts' own users", (shown) =>
      shown.length === 0
        ? screen.line('There are no users yet. Add one with `kith members:add USER --role ROLE`.')
        : screen.table(
            ['USER', 'ROLE', 'SINCE'],
            shown.map(({ email, role, created_at }) => [email, role, formatMoment(created_at, world.now())]),
          ),
    );
  },
});
