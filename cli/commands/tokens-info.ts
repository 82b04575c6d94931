import { authorizationPath, showAuthorization } from '../lib/hosts/authorizations.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { id: { is: 'required', summary: 'token id from `kith tokens --mine`' } },
  async run({ api, screen, args, world }) {
    const found = await api.get(authorizationPath(args.id));
    if (screen.isJson) return screen.json(found);
    showAuthorization(screen, found, world.now());
  },
});
