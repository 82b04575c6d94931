import { registryPath } from '../lib/deploys/images.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { registry: { is: 'required', summary: 'HOST or HOST:PORT' } },
  flags: { shared: { kind: 'boolean', summary: 'remove the settings for all users (admins only)' } },
  details:
    'Deployed images keep running. The sealed password stays in the history of the ledger, so revoke it at the registry too.',
  async run({ api, screen, args, flags }) {
    const path = registryPath(args.registry, flags.shared);
    await screen.finalStep(`Removing ${args.registry}`, () => api.delete(path));
  },
});
