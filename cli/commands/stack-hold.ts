import type { StackHoldResource } from '../../src/api/hosts/kith-stack.ts';
import { parseDuration } from '../../src/lib/text/duration.ts';
import { poll } from '../lib/api/poll.ts';
import { describeAppBehind } from '../lib/deploys/stack-updates.ts';
import { CliError, UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  flags: {
    off: { kind: 'boolean', summary: 'end the hold, so that the app tries the current stack again' },
    timeout: { value: 'TIME', summary: 'stop waiting after this long (default: 10m)' },
  },
  details:
    'Use this if a new stack has broken an app or a database server. The command waits until all dynos run on the former stack. A dyno that has to stop first, such as one with a volume, restarts at once. The app then gets no security fixes. Only `--off` ends the hold: a deploy, a restart or a newer stack does not.',
  examples: ['kith stack:hold -a blog', 'kith stack:hold --off -a blog'],
  async run(context) {
    const { api, screen, flags, world } = context;
    const timeout = flags.timeout ?? '10m';
    const seconds = parseDuration(timeout);
    if (seconds === null) throw new UsageError(`Invalid duration "${timeout}"`, 'Examples: 90s or 10m');
    const app = await context.app();
    const path = `/kith/apps/${encodeURIComponent(app)}/stack-hold` as const;
    if (flags.off) {
      const ended = await screen.progress(`Ending the hold of ${screen.app(app)}`, () => api.delete(path));
      if (screen.isJson) return screen.json(ended);
      if (ended.behind !== null) screen.line(describeAppBehind(ended.behind));
      return;
    }
    const first = await api.put(path);
    const held = await screen.progress(`Putting ${screen.app(app)} back on its former stack`, (update) =>
      poll(() => api.get(path), {
        onLook: ({ waits_for: left }) => left.length > 0 && update(`waiting for ${left.join(', ')}`),
        until: isBack,
        everyMs: world.pollMs,
        withinMs: seconds * 1_000,
        lateMessage: `Not all dynos of "${app}" are up on the former stack after ${timeout}. The hold stays, and Kith keeps trying`,
        hint: `See \`kith ps -a ${app}\` and \`kith logs -a ${app}\`. A dyno with data waits for backups and one-off dynos`,
      }),
    );
    if (screen.isJson) return screen.json(held);
    screen.note(
      `${app} gets no security fixes while it is on hold. A deploy, a restart or a newer stack does not end the hold. To end it: kith stack:hold --off -a ${app}`,
    );
    if (first.has_sites)
      screen.note(
        `Sites get no new stack meanwhile. For a site that already has it: kith stack:hold -a ${app} --site SITE`,
      );
  },
});

function isBack({ on_hold: isOn, waits_for: left }: StackHoldResource): boolean {
  if (!isOn)
    throw new CliError('The hold has ended before all dynos were back', { hint: 'See `kith events`' });
  return left.length === 0;
}
