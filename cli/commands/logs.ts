import { defineCommand } from '../lib/line/command.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { printLog } from '../lib/print/print-log.ts';
import { streamLog } from '../lib/dynos/run/log-stream.ts';
import { parseCount } from '../lib/line/parse-count.ts';
import { warnOfUnaskedHosts } from '../lib/dynos/unasked-hosts.ts';

export default defineCommand({
  ofApp: true,
  flags: {
    num: {
      short: 'n',
      value: 'NUM',
      summary: 'number of recent lines to show (default: 100, maximum: 1500)',
    },
    tail: { kind: 'boolean', short: 't', summary: 'keep streaming new lines' },
    source: { short: 's', value: 'SOURCE', summary: 'filter by source: app or heroku' },
    dyno: { short: 'd', value: 'DYNO', summary: 'filter by dyno, such as web.1, router or api' },
    'process-type': { short: 'p', value: 'TYPE', summary: 'filter by process type, such as web' },
  },
  examples: ['kith logs --tail', 'kith logs -n 1500 --dyno router'],
  async run(context) {
    const { api, screen, flags } = context;
    if (flags.dyno !== undefined && flags['process-type'] !== undefined) {
      throw new UsageError('--dyno and --process-type cannot be used together');
    }
    const query = {
      lines: parseCount('num', flags.num, 100),
      tail: flags.tail,
      source: flags.source,
      dyno: flags.dyno ?? flags['process-type'],
    };
    const onLost = (reason: string): void => screen.warn(`${reason}. Reconnecting…`);
    const appPath = await context.appPath();
    await warnOfUnaskedHosts(context, 'Lines that were logged there are missing');
    for await (const lines of streamLog(api, appPath, query, onLost)) {
      await printLog(context, lines);
    }
  },
});
