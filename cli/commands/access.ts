import { namesOf } from '../lib/hosts/access.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  details:
    'Cluster roles also grant access: admins have full access to every app, and members and viewers can view every app. See `kith members`.',
  async run(context) {
    const { api, screen } = context;
    const rows = await api.get(await context.appPath('/collaborators'));
    if (screen.isJson) return screen.json(rows);
    screen.table(
      ['USER', 'ROLE', 'PERMISSIONS'],
      rows.map((row) => [row.user.email, row.role, namesOf(row)]),
    );
  },
});
