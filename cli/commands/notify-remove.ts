import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { channel: { is: 'required', summary: 'name from `kith notify`' } },
  async run({ api, args, screen }) {
    const channel = await api.delete(`/kith/notifications/${encodeURIComponent(args.channel)}`);
    if (screen.isJson) return screen.json(channel);
    screen.line(`Removed channel ${channel.name} (${channel.destination})`);
  },
});
