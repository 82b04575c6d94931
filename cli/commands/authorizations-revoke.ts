import { authorizationPath } from '../lib/authorizations.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { id: { is: 'required', summary: 'token id from `kith authorizations`' } },
  async run({ api, screen, args }) {
    const revoked = await screen.progress(
      `Revoking ${args.id}`,
      () => api.delete(authorizationPath(args.id)),
      ({ description }) => `done, ${description}`,
    );
    if (screen.isJson) screen.json(revoked);
  },
});
