import { ENGINES } from '../../src/lib/databases/engines.ts';
import { findDatabase } from '../lib/data/databases/databases.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: { addon: { is: 'optional', summary: 'add-on name or attachment name' } },
  details: 'Idle connections come last. This also works while the app uses all connections of its plan.',
  async run(context) {
    const { api, screen, args } = context;
    const addon = await findDatabase(context, ENGINES.postgresql, args.addon);
    const found = await api.get(`/kith/addons/${addon.id}/connections`);
    if (screen.isJson) return screen.json(found);
    const { connections, limit } = found;
    screen.heading(
      `Connections of ${addon.name}: ${connections.length}${limit === null ? '' : ` of ${limit}`}`,
    );
    if (connections.length === 0) return;
    screen.table(
      ['PID', 'STATE', 'SECONDS', 'BLOCKED BY', 'APPLICATION', 'QUERY'],
      connections.map(({ pid, state, state_seconds, blocked_by, application, query }) => [
        String(pid),
        state,
        String(state_seconds),
        blocked_by.join(', '),
        application,
        // A visitor's text in a statement must not control the terminal.
        query.replaceAll(/[\s\p{Cc}]+/gu, ' ').trim(),
      ]),
    );
  },
});
