import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  async run({ api, screen }) {
    const registries = await api.get('/kith/registries');
    if (screen.isJson) return screen.json(registries);
    if (registries.length === 0)
      return screen.line(
        'No registries. Public images need none; for others, run `kith registries:add HOST`.',
      );
    screen.table(
      ['Registry', 'Username', 'Connection', 'Used by'],
      registries.map(({ host, username, plain_http, has_ca, shared }) => [
        host,
        username ?? '-',
        plain_http ? 'plain HTTP' : `HTTPS${has_ca ? ', private CA' : ''}`,
        shared ? 'all users' : 'you',
      ]),
    );
  },
});
