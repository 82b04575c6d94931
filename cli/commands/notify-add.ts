import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { url: { is: 'required', summary: 'URL of a webhook, an ntfy topic or a mail server' } },
  details:
    'Reports hosts and apps that are down or back, full disks, failed builds, backups and jobs, and expiring certificates. For a server in your own network, run `kith networks:allow ADDRESS` first.',
  examples: [
    'kith notify:add ntfy://ntfy.sh/TOPIC',
    'kith notify:add https://example.com/hook',
    "kith notify:add 'smtp://USER:PASSWORD@mail.example.com?to=me@example.com'",
  ],
  async run({ api, args, screen }) {
    const channel = await api.post('/kith/notifications', { url: args.url });
    if (screen.isJson) return screen.json(channel);
    screen.line(`Channel ${channel.name} sends to ${channel.destination} (${channel.kind})`);
    screen.line(`Try it: kith notify:test ${channel.name}`);
  },
});
