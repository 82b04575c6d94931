import { hstsValue } from '../../src/network/routing/hsts-value.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { parseDuration } from '../../src/lib/text/duration.ts';

export default defineCommand({
  ofApp: true,
  args: {
    time: {
      is: 'optional',
      summary: 'how long browsers remember it, such as 365d, or off; omit it to show the setting',
    },
  },
  flags: {
    off: { kind: 'boolean', fills: 'time', summary: 'stop sending the header' },
    subdomains: { kind: 'boolean', summary: 'include all subdomains' },
    preload: { kind: 'boolean', summary: "consent to browsers' preload lists" },
  },
  details:
    'Browsers then refuse plain HTTP and untrusted certificates on every port of the hostname, even after "off". Start with a short time. 0 makes returning browsers forget it.',
  examples: ['kith routing:hsts 5m', 'kith routing:hsts 365d --subdomains'],
  async run(context) {
    const { api, screen, args, flags } = context;
    const { subdomains, preload } = flags;
    const seconds = parseDuration(args.time ?? '');
    if (seconds === null && args.time !== undefined && args.time !== 'off')
      throw new UsageError(`Invalid duration "${args.time}"`, 'Examples: 5m, 365d or off');
    if (seconds === null && (subdomains || preload))
      throw new UsageError('--subdomains and --preload need a time, such as 365d');
    const path = `/kith${await context.appPath()}` as const;
    if (seconds !== null) await api.put(`${path}/hsts`, { seconds, subdomains, preload });
    if (args.time === 'off') await api.delete(`${path}/hsts`);
    const traffic = await api.get(`${path}/traffic`);
    if (screen.isJson) return screen.json(traffic);
    const app = screen.app(await context.app());
    screen.line(
      traffic.hsts === null
        ? `HSTS is off for ${app}`
        : `${app} sends Strict-Transport-Security: ${hstsValue(traffic.hsts)}`,
    );
  },
});
