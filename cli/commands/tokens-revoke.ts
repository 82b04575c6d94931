import { authorizationPath } from '../lib/authorizations.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { id: { is: 'required', summary: 'token id from `kith tokens`' } },
  flags: { mine: { kind: 'boolean', summary: 'revoke one of your own tokens' } },
  details: 'Without --mine, this requires an admin.',
  async run({ api, screen, args, flags }) {
    if (flags.mine) {
      const revoked = await screen.progress(
        `Revoking ${args.id}`,
        () => api.delete(authorizationPath(args.id)),
        ({ description }) => `done, ${description}`,
      );
      if (screen.isJson) screen.json(revoked);
      return;
    }
    const path = `/kith/tokens/${encodeURIComponent(args.id)}` as const;
    await screen.finalStep(`Revoking ${args.id}`, () => api.delete(path));
  },
});
