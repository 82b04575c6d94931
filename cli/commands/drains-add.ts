import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: { url: { is: 'required', summary: 'syslog://…, syslog+tls://…, http://… or https://…' } },
  details:
    "Sends the app's new log lines to the URL, as RFC 5424 syslog over TCP or TLS, or in batches over HTTP. One peer sends them, and another takes over if that peer fails.",
  examples: [
    'kith drains:add syslog+tls://logs.example.com:6514',
    'kith drains:add https://user:password@logs.example.com/kith',
  ],
  async run(context) {
    const { api, screen, args } = context;
    const path = await context.appPath('/log-drains');
    const drain = await screen.progress(`Adding a drain to ${screen.app(await context.app())}`, () =>
      api.post(path, { url: args.url }),
    );
    if (screen.isJson) return screen.json(drain);
    screen.line(`Successfully added drain ${drain.url} (${drain.token})`);
  },
});
