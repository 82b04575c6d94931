import { setTimeout as sleep } from 'node:timers/promises';
import type { MetricsResource } from '../../src/api/monitoring/metrics.ts';
import { ApiError, CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { topLines } from '../lib/dynos/top.ts';

const CLEAR_SCREEN = '\u001B[H\u001B[J';
const POLLS_PER_REFRESH = 5;

export default defineCommand({
  flags: { once: { kind: 'boolean', summary: 'print once and exit, as in a pipe' } },
  details:
    'Shows the last minute, with the busiest app first. In a terminal, refreshes until you press Ctrl-C.',
  async run({ api, screen, flags, world }) {
    const { stdout } = world;
    const read = (): Promise<MetricsResource> => api.get('/kith/metrics?range=1m');
    const render = (metrics: MetricsResource): readonly string[] =>
      topLines(metrics, { width: stdout.columns || Infinity, header: screen.paint.bold });
    if (screen.isJson) return screen.json(await read());
    let lines = render(await read());
    if (flags.once || stdout.isTTY !== true) return screen.lines(lines);
    for (;;) {
      const shown = lines.slice(0, Math.max(1, (stdout.rows || Infinity) - 3));
      const hint = shown.length < lines.length ? ' `kith top --once` shows all rows.' : '';
      screen.output(CLEAR_SCREEN);
      screen.lines([...shown, '', `The last minute. Ctrl-C quits.${hint}`]);
      await sleep(POLLS_PER_REFRESH * world.pollMs);
      lines = await read().then(render, outageLines);
    }
  },
});

/** Keeps the display open while the agent restarts. */
function outageLines(error: unknown): readonly string[] {
  if (!(error instanceof CliError) || (error instanceof ApiError && error.status < 500)) throw error;
  return [`${error.message}. Reconnecting…`];
}
