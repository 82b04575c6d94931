import type { AutosleepResource } from '../../src/api/dynos/autosleep.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { formatMoment } from '../lib/print/time.ts';

export default defineCommand({
  ofApp: true,
  args: { minutes: { is: 'optional', summary: 'minutes without a request, or off, or auto' } },
  flags: { off: { kind: 'boolean', fills: 'minutes', summary: 'stay awake' } },
  details:
    'All dynos of a sleeping app stop, workers too, and the next request wakes them. With auto, only an app with a single Eco web dyno sleeps, after 30 minutes.',
  examples: ['kith ps:autosleep 10', 'kith ps:autosleep --off'],
  async run(context) {
    const { api, screen, args, world } = context;
    const setting = args.minutes === undefined ? null : parseSetting(args.minutes);
    const app = await context.app();
    const path = `/kith/apps/${encodeURIComponent(app)}/autosleep` as const;
    const found = await (setting === null ? api.get(path) : api.put(path, { setting }));
    if (screen.isJson) return screen.json(found);
    screen.hint(`${screen.app(app)} ${describe(found)}`);
    if (found.idle_since !== null) screen.line(`Idle since ${formatMoment(found.idle_since, world.now())}`);
    if (found.minutes === null) return;
  },
});

function parseSetting(text: string): number | 'off' | 'auto' {
  if (text === 'off' || text === 'auto') return text;
  if (/^\d*\.?\d+$/.test(text)) return Number(text);
  throw new UsageError(
    `Expected minutes, "off" or "auto", got "${text}"`,
    'Example: kith ps:autosleep 30 -a APP',
  );
}

function describe({ setting, minutes }: AutosleepResource): string {
  if (minutes !== null)
    return `sleeps after ${Number(minutes.toFixed(2))} ${minutes === 1 ? 'minute' : 'minutes'} without a request`;
  if (setting === null) return 'stays awake. To let it sleep, run `kith ps:autosleep 30 -a APP`';
  if (setting === 'off') return 'stays awake: autosleep is off';
  return setting === 'auto'
    ? 'stays awake: it does not run as a single Eco web dyno'
    : 'stays awake while it has no web dyno';
}
