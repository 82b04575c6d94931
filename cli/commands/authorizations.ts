import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  details: 'Admins can list the tokens of all users with `kith tokens`.',
  async run({ api, screen }) {
    const found = await api.get('/oauth/authorizations');
    if (screen.isJson) return screen.json(found);
    if (found.length === 0) {
      return screen.line('No tokens yet. Create one with `kith authorizations:create`.');
    }
    screen.table(
      ['ID', 'DESCRIPTION', 'SCOPE', 'EXPIRES'],
      found.map(({ id, description, scope, expires_at }) => [
        id,
        description,
        scope.join(', '),
        expires_at ?? '',
      ]),
    );
  },
});
