import { authorizationPath, showAuthorization } from '../lib/hosts/authorizations.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { id: { is: 'required', summary: 'token id from `kith tokens --mine`' } },
  flags: { description: { short: 'd', value: 'TEXT', summary: 'what the token is for' } },
  async run({ api, screen, args, flags, world }) {
    const body = { description: flags.description };
    const found = await api.patch(authorizationPath(args.id), body);
    if (screen.isJson) return screen.json(found);
    showAuthorization(screen, found, world.now());
  },
});
