import { defineCommand } from '../lib/line/command.ts';
import { describeLoss } from '../../src/api/survival/describe-loss.ts';
import type { HostLoss } from '../../src/api/survival/loss-types.ts';
import type { Screen } from '../lib/print/screen.ts';
import type { MissingStep } from '../../src/api/hosts/missing-steps.ts';
import { printRuntimes } from '../lib/host-runtimes.ts';

export default defineCommand({
  details:
    'Also shows, for each host, which apps would stop if it died now, and the newest copy of its data elsewhere. Exits with status 1 if it finds an error. Warnings do not change the status.',
  async run({ api, screen }) {
    const { paint } = screen;
    const found = await api.get('/kith/doctor');
    const hasErrors = found.problems.some(({ severity }) => severity === 'error');
    if (screen.isJson) {
      screen.json(found);
      return hasErrors ? 1 : 0;
    }
    if (found.problems.length === 0) screen.line(paint.green('No problems found.'));
    const mark = { error: paint.red('✘'), warning: paint.yellow('!'), info: paint.cyan('i') };
    for (const { severity, message, hint } of found.problems) {
      screen.line(`${mark[severity]} ${message}`);
      screen.line(`  ${paint.dim(hint)}`);
    }
    for (const { op, reason } of found.quarantined)
      screen.line(`  op ${op.slice(0, 12)}… was quarantined: ${reason}`);
    // The other states are among the problems.
    printRuntimes(
      screen,
      found.runtimes?.filter(({ state }) => state === 'settled'),
    );
    printLosses(screen, found.losses ?? []);
    printMissing(screen, found.missing ?? []);
    return hasErrors ? 1 : 0;
  },
});

function printLosses(screen: Screen, losses: readonly HostLoss[]): void {
  const { green, yellow, red } = screen.paint;
  const paint = { good: green, warning: yellow, error: red };
  const hosts = losses.map((loss) => ({ name: loss.peer.name, lines: describeLoss(loss) }));
  if (hosts.every(({ lines }) => lines.length === 0)) return;
  for (const { name, lines } of hosts) {
    screen.line();
    screen.heading(`If ${name} dies now`);
    if (lines.length === 0) screen.line(green('No app stops, and no volume or database is lost'));
    for (const { tone, subject, text } of lines) screen.line(`${subject}: ${paint[tone](text)}`);
  }
}

function printMissing(screen: Screen, steps: readonly MissingStep[]): void {
  if (steps.length === 0) return;
  screen.line();
  screen.heading('Not set up yet');
  screen.facts(Object.fromEntries(steps.map(({ title, command }) => [title, command])));
}
