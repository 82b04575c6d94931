import { troublesOf } from '../../src/api/events/troubles-of.ts';
import type { EventResource } from '../../src/api/monitoring/event.ts';
import { EVENT_TYPES } from '../../src/ledger/events/event-types.ts';
import { visibleText } from '../../src/lib/text/visible-text.ts';
import { defineCommand } from '../lib/line/command.ts';
import { parseCount } from '../lib/line/parse-count.ts';
import { formatDate } from '../lib/print/time.ts';

const TYPE_WIDTH = Math.max(...EVENT_TYPES.map((type) => type.length));

export default defineCommand({
  flags: {
    app: { short: 'a', value: 'APP', summary: "show only this app's events, and unplanned outages" },
    type: { value: 'TYPE', summary: `show only one of: ${EVENT_TYPES.join(', ')}` },
    num: { short: 'n', value: 'NUM', summary: 'number of events to show, newest first (default: 30)' },
    all: { kind: 'boolean', summary: 'also show the steps of each row' },
    fold: { kind: 'boolean', summary: 'fold the steps into rows in a pipe or with --json too' },
  },
  details:
    'A terminal shows one row for each install, update or outage, with the steps that went wrong. A pipe and --json get every step as an event. You see the events that your rights allow, and never the value of a config var.',
  async run({ api, screen, flags }) {
    const isFolded = flags.fold || screen.isForPerson;
    const query = new URLSearchParams({
      limit: String(Math.max(1, parseCount('num', flags.num, 30))),
      ...(flags.app !== undefined && { app: flags.app }),
      ...(flags.type !== undefined && { type: flags.type }),
      ...(isFolded && { fold: 'true' }),
    });
    const { events, has_more } = await api.get(`/kith/events?${query.toString()}`);
    if (screen.isJson) return screen.json(events);
    if (events.length === 0) return screen.note('No events found');
    const { green, yellow, red } = screen.paint;
    const paints = { info: String, good: green, warning: yellow, error: red };
    // A table would cut off the end of a message, which says what was lost.
    for (const row of events) {
      const { at, type, level, user, steps = [] } = row;
      const date = formatDate(new Date(at));
      const by = user === null ? '' : visibleText(` (by ${user})`);
      screen.line(`${date}  ${paints[level](type.padEnd(TYPE_WIDTH))}  ${textOf(row)}${by}`);
      for (const step of flags.all ? steps : troublesOf(row))
        screen.line(
          `${formatDate(new Date(step.at))}  ${' '.repeat(TYPE_WIDTH)}  - ${paints[step.level](textOf(step))}`,
        );
    }
    if (!flags.all && events.some(({ steps }) => steps !== undefined))
      screen.note('Add --all to see the steps.');
    if (has_more) screen.note('Older events are not shown. Use --num to see more.');
  },
});

function textOf({ app, message }: EventResource): string {
  return visibleText(app === null ? message : `${app.name}: ${message}`);
}
