import { authorizationPath, showAuthorization } from '../lib/hosts/authorizations.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { id: { is: 'required', summary: 'token id from `kith tokens --mine`' } },
  details: 'The old token stops working immediately.',
  async run({ api, screen, args, world }) {
    const path = authorizationPath(args.id, '/actions/regenerate-tokens');
    const found = await screen.progress(`Rotating ${args.id}`, () => api.post(path));
    if (screen.isJson) return screen.json(found);
    showAuthorization(screen, found, world.now());
  },
});
