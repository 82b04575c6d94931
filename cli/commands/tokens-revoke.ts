import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { id: { is: 'required', summary: 'token id from `kith tokens`' } },
  async run({ api, screen, args }) {
    const path = `/kith/tokens/${encodeURIComponent(args.id)}` as const;
    const token = await screen.progress(`Revoking ${args.id}`, () => api.delete(path));
    if (screen.isJson) screen.json(token);
  },
});
