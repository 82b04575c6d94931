import { defineCommand } from '../lib/line/command.ts';
import { APP_FLAGS } from '../lib/line/specs.ts';
import {
  admitsText,
  insideText,
  outsideText,
  publishCommand,
} from '../../src/api/routing/published-port-text.ts';

export default defineCommand({
  flags: {
    ...APP_FLAGS,
    all: { kind: 'boolean', short: 'A', summary: 'list the ports of all apps' },
    published: {
      kind: 'boolean',
      summary: 'list only published ports; without this, --json lists only internal ones',
    },
  },
  details:
    'An internal port routes TCP connections to the dynos of one process type. Any dyno of any app on any host can connect to its address. A published port takes TCP or UDP from outside the cluster, on every host.',
  async run(context) {
    const { api, screen, flags } = context;
    const base = flags.all ? '/kith' : (`/kith${await context.appPath()}` as const);
    const internal = flags.published ? [] : await api.get(`${base}/ports`);
    if (screen.isJson && !flags.published) return screen.json(internal);
    const published = await api.get(`${base}/published-ports`);
    if (screen.isJson) return screen.json(published);
    if (internal.length + published.length === 0) {
      const none = `No ${flags.published ? 'published' : 'internal'} ports`;
      return screen.line(flags.all ? none : `${none} on ${screen.app(await context.app())}`);
    }
    if (internal.length > 0) {
      screen.table(
        ['APP', 'TYPE', 'ADDRESS', 'DYNOS UP'],
        internal.map(({ app, type, address, dynos }) => [
          screen.paint.cyan(app.name),
          type,
          address,
          `${dynos.up} of ${dynos.wanted}`,
        ]),
      );
    }
    if (published.length === 0) return;
    if (internal.length > 0) screen.line('');
    screen.table(
      ['APP', 'TYPE', 'PUBLISHED', 'INSIDE', 'DYNOS UP', 'ADMITS'],
      published.map((port) => [
        screen.paint.cyan(port.app.name),
        port.type,
        `${outsideText(port)}${port.state === 'conflict' ? ' (conflict: see kith doctor)' : ''}`,
        insideText(port),
        `${port.dynos.up} of ${port.dynos.wanted}`,
        admitsText(port),
      ]),
    );
    for (const port of published) {
      const closed = port.admits?.closed_on ?? [];
      if (closed.length > 0)
        screen.note(
          `To open ${outsideText(port)} on ${closed.join(', ')} too, run \`${publishCommand(port)}\``,
        );
    }
  },
});
