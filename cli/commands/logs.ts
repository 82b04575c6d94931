import { defineCommand } from '../lib/line/command.ts';
import { CliError, UsageError } from '../lib/line/cli-error.ts';
import { printLog } from '../lib/print/print-log.ts';
import { streamLog } from '../lib/dynos/run/log-stream.ts';
import { parseCount } from '../lib/line/parse-count.ts';
import { warnOfUnaskedHosts } from '../lib/dynos/unasked-hosts.ts';
import { LogSearch, SESSION_LINES_MAX } from '../lib/logs/log-search.ts';
import { localZone } from '../../src/dynos/schedule/local-zone.ts';

export default defineCommand({
  ofApp: true,
  flags: {
    num: {
      short: 'n',
      value: 'NUM',
      summary: 'number of recent lines to show (default: 100, or all with --since)',
    },
    tail: { kind: 'boolean', short: 't', summary: 'keep streaming new lines' },
    since: { value: 'TIME', summary: 'start at this time, such as 1h, 03:00 or "yesterday 22:00"' },
    until: { value: 'TIME', summary: 'end with this time' },
    grep: { value: 'TEXT', summary: 'show only lines with this plain text, in upper or lower case' },
    context: {
      short: 'C',
      value: 'NUM',
      summary: 'also show this many lines of the same dyno before and after each hit',
    },
    source: { short: 's', value: 'SOURCE', summary: 'filter by source: app or heroku' },
    dyno: { short: 'd', value: 'DYNO', summary: 'filter by dyno, such as web.1, router or api' },
    'process-type': { short: 'p', value: 'TYPE', summary: 'filter by process type, such as web' },
  },
  details:
    "A time without a zone is in this computer's, but log lines show UTC. A search says on stderr how far back the log reaches, and which hosts it lacks. Docker's forms work too: -f, --tail 100 and a plain app name.",
  examples: [
    'kith logs --tail',
    'kith logs --since 02:55 --until 03:10 --source app',
    'kith logs --since 2d --grep error -C 10',
  ],
  async run(context) {
    const { api, screen, flags } = context;
    if (flags.dyno !== undefined && flags['process-type'] !== undefined) {
      throw new UsageError('--dyno and --process-type cannot be used together');
    }
    const { since, until, grep } = flags;
    for (const [name, value] of Object.entries({ since, until, grep }))
      if (value === '') throw new UsageError(`--${name} needs a value`);
    if (flags.tail && until !== undefined) throw new UsageError('--tail and --until cannot be used together');
    if (flags.context !== undefined && grep === undefined) throw new UsageError('--context needs --grep');
    const query = {
      lines: parseCount('num', flags.num, since === undefined ? 100 : Infinity, 12),
      tail: flags.tail,
      source: flags.source,
      dyno: flags.dyno ?? flags['process-type'],
    };
    const { source, dyno } = query;
    const onLost = (reason: string): void => screen.warn(`${reason}. Reconnecting…`);
    if ((since ?? until ?? grep) !== undefined || query.lines > SESSION_LINES_MAX) {
      const around = parseCount('context', flags.context, 0);
      const search = new LogSearch(context, {
        since,
        until,
        grep,
        source,
        dyno,
        context: around,
        time_zone: localZone(),
      });
      await search.print(query.lines);
      if (flags.tail) await search.follow(onLost);
      return;
    }
    const appPath = await context.appPath();
    await warnOfUnaskedHosts(context, 'Lines that were logged there are missing');
    let isEmpty = true;
    for await (const lines of streamLog(api, appPath, query, onLost)) {
      isEmpty &&= lines.length === 0;
      await printLog(context, lines);
    }
    // A session has only the app's latest lines, so other processes may have pushed out all of this one's.
    if (isEmpty && !flags.tail && query.lines > 0 && (source ?? dyno) !== undefined) {
      await new LogSearch(context, { source, dyno, time_zone: localZone() })
        .print(query.lines)
        .catch((error: unknown) => {
          if (!(error instanceof CliError)) throw error;
          // The session has answered, so the command succeeds.
          screen.warn(`Earlier lines were not searched. ${error.message}`);
        });
      return;
    }
    if (screen.isForPerson && flags.num === undefined)
      screen.note(
        `To look further back, try \`kith logs --since 12h --grep error -C 10 -a ${await context.app()}\``,
      );
  },
});
