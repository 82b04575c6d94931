import { ENGINES } from '../../src/lib/databases/engines.ts';
import { orAbsent } from '../lib/api/or-absent.ts';
import { findDatabase } from '../lib/data/databases/databases.ts';
import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { parseCount } from '../lib/line/parse-count.ts';
import { cut, renderTable } from '../lib/print/table.ts';

const TRUNCATED_CHARS = 40;

export default defineCommand({
  ofApp: true,
  args: { addon: { is: 'optional', summary: 'add-on name or attachment name' } },
  flags: {
    num: { short: 'n', value: 'N', summary: 'how many statements to show (default 10, at most 100)' },
    truncate: { kind: 'boolean', short: 't', summary: `cut statements to ${TRUNCATED_CHARS} characters` },
    reset: { kind: 'boolean', summary: "reset this database's statistics" },
  },
  details: 'Shows finished statements, without their values. For those that run now, see `kith pg:ps`.',
  async run(context) {
    const { api, screen, args, flags } = context;
    const count = parseCount('num', flags.num, 10);
    const addon = await findDatabase(context, ENGINES.postgresql, args.addon);
    const server = await orAbsent(api.get(`/kith/addons/${addon.id}/server`));
    if (server?.accepts_writes === false)
      throw new CliError(`The server of ${addon.name} is down`, {
        hint: `See why with \`kith pg:info ${addon.name} -a ${addon.app.name}\``,
      });
    const path = `/kith/addons/${addon.id}/outliers` as const;
    if (flags.reset) {
      await screen.finalStep(`Resetting the statistics of ${addon.name}`, () => api.delete(path));
      return;
    }
    const found = await api.get(path);
    if (found.why_unavailable !== null) throw new CliError(found.why_unavailable);
    const statements = found.statements.slice(0, count);
    if (screen.isJson) return screen.json({ ...found, statements });
    if (found.statements.length === 0) return screen.line(`${addon.name} has no statistics yet`);
    const rows = statements.map(({ total_ms, share, calls, io_ms, query }) => [
      interval(total_ms),
      `${(share * 100).toFixed(1)}%`,
      calls.toLocaleString('en-US'),
      interval(io_ms),
      flags.truncate ? cut(query, TRUNCATED_CHARS) : query,
    ]);
    // Heroku's columns. They leave little of a terminal's width, so a statement may wrap.
    const headers = ['total_exec_time', 'prop_exec_time', 'ncalls', 'sync_io_time', 'query'];
    const [head = '', rule = '', ...lines] = renderTable(headers, rows, { width: Infinity });
    screen.lines([screen.paint.bold(head), rule.slice(0, head.length), ...lines]);
  },
});

/** `26:03:04.500` */
function interval(ms: number): string {
  return String(Math.floor(ms / 3_600_000)).padStart(2, '0') + new Date(ms).toISOString().slice(13, 23);
}
