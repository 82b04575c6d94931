import { isPreviousApi } from '../../src/previous-release.ts';
import { FINISH_HINT } from '../../src/upgraded.ts';
import { forwardDatabase } from '../lib/dynos/forward/forward-database.ts';
import { forwardPorts } from '../lib/dynos/forward/forward-ports.ts';
import { parsePort, parsePorts } from '../lib/dynos/forward/parse-ports.ts';
import { DYNO_FLAG } from '../lib/dynos/run/default-dyno.ts';
import { CliError, UnreachableError, UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

/** A database's name starts with a letter, but an add-on's id may not. */
const PORTS = /^(?![\da-f]{8}-)[^a-z]|[:,]|^PORT$/i;

export default defineCommand({
  ofApp: true,
  args: {
    port: {
      is: 'optional',
      summary: "a dyno's PORT or LOCAL:REMOTE, with commas between several; or a database's name",
    },
  },
  flags: {
    dyno: DYNO_FLAG,
    'local-port': {
      short: 'p',
      value: 'PORT',
      summary: 'local port for a database (default: the same free one each time)',
    },
  },
  details:
    "Without a port, it leads to the app's database, and prints a URL for a database tool. That may be an add-on, or a MySQL, MariaDB or PostgreSQL image in the app or its project. " +
    "As REMOTE, the word PORT stands for the dyno's $PORT. Only programs on this computer can connect. " +
    "New connections follow a restart or a failover. It runs until you press Ctrl-C or lose access, and the app's log records who started it.",
  examples: [
    'kith ps:forward -a shop',
    'kith ps:forward REDIS --local-port 6380 -a shop',
    'kith ps:forward 9229,8080:PORT --dyno web.2 -a shop',
  ],
  async run(context) {
    const { api, args, flags } = context;
    const { dyno, 'local-port': local } = flags;
    const pairs = args.port !== undefined && PORTS.test(args.port) ? parsePorts(args.port) : null;
    if (pairs === null && dyno !== undefined)
      throw new UsageError('--dyno needs a port', 'Example: `kith ps:forward 9229 --dyno web.2 -a APP`');
    if (pairs !== null && local !== undefined)
      throw new UsageError(
        '--local-port is only for a database',
        'Write LOCAL:REMOTE, as in `kith ps:forward 9000:9001 -a APP`',
      );
    try {
      if (pairs !== null) await forwardPorts(context, pairs, dyno);
      else await forwardDatabase(context, args.port, local === undefined ? null : parsePort(local));
    } catch (error) {
      // An older host only says that it lacks an endpoint, or seems to have no database.
      const cluster =
        error instanceof UnreachableError ? null : await api.get('/kith/cluster').catch(() => null);
      if (cluster === null || !isPreviousApi(cluster)) throw error;
      throw new CliError('Cannot forward a port through a host with Kith 0.24.0 or older', {
        hint: FINISH_HINT,
      });
    }
  },
});
