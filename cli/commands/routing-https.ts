import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { parseCount } from '../lib/line/parse-count.ts';

export default defineCommand({
  ofApp: true,
  args: { state: { is: 'optional', summary: 'on or off; omit it to show the setting' } },
  flags: {
    off: { kind: 'boolean', fills: 'state', summary: 'serve plain HTTP again' },
    port: { value: 'PORT', summary: 'the HTTPS port that visitors use, if Kith cannot tell' },
  },
  examples: ['kith routing:https on'],
  async run(context) {
    const { api, screen, args, flags } = context;
    if (![undefined, 'on', 'off'].includes(args.state))
      throw new UsageError(`Expected on or off, got "${args.state}"`);
    if (flags.port !== undefined && args.state !== 'on') throw new UsageError('--port works only with "on"');
    const port = flags.port === undefined ? null : parseCount('port', flags.port, 443);
    const path = `/kith${await context.appPath()}` as const;
    if (args.state === 'on') await api.put(`${path}/https-redirect`, { port });
    if (args.state === 'off') await api.delete(`${path}/https-redirect`);
    const traffic = await api.get(`${path}/traffic`);
    if (screen.isJson) return screen.json(traffic);
    const { redirect } = traffic;
    const app = screen.app(await context.app());
    if (redirect === null) screen.line(`${app} serves both HTTP and HTTPS`);
    else
      screen.line(
        `${app} redirects HTTP to HTTPS${redirect.port === null ? '' : ` on port ${redirect.port}`}`,
      );
  },
});
