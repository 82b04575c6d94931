import { defineCommand } from '../lib/line/command.ts';
import { commandLine, ONE_OFF_FLAGS, SCRIPT_HELP, startOneOff } from '../lib/dynos/run/one-off.ts';
import { runAttached } from '../lib/dynos/run/run-attached.ts';
import { terminalOf } from '../lib/line/terminal.ts';
import { warnOfUnmounted } from '../lib/dynos/run/warn-of-unmounted.ts';
import { newestIfKnown, warnOfOlderRelease } from '../lib/deploys/serving-release.ts';

export default defineCommand({
  ofApp: true,
  endsFlags: true,
  args: { command: { is: 'rest', summary: 'shell command to run; $NAME is expanded in the dyno' } },
  flags: {
    ...ONE_OFF_FLAGS,
    'no-tty': { kind: 'boolean', summary: 'run without a terminal' },
    'exit-code': {
      kind: 'boolean',
      short: 'x',
      summary: "has no effect: kith always exits with the command's status",
    },
  },
  details:
    'The dyno stops when the command exits, when you disconnect (SIGHUP, then SIGKILL 20 s later), after an hour without input or ' +
    'output, or after one day. Flags at the end go to Kith if none of its flags came before the command. ' +
    'So does an `--app` or `--remote` that names another app, unless you named an app before. Put `--` before the command to pass all flags on. ' +
    SCRIPT_HELP,
  examples: [
    'kith run bash',
    'kith run --app blog rake db:migrate',
    'kith run psql < dump.sql',
    'kith run --size Standard-2X --env "A=1;B=2" node job.js',
    'kith run rake db:migrate --size basic -a blog',
    'kith run -a blog -- git diff --exit-code',
  ],
  async run(context) {
    const { screen, args, flags, world } = context;
    const terminal = terminalOf(world, !flags['no-tty']);
    const app = screen.app(await context.app());
    const label = `Running ${screen.paintErr.cyan(commandLine(args.command))} on ${app}`;
    const newest = await newestIfKnown(context);
    return runAttached(
      context,
      terminal,
      label,
      () => startOneOff(context, args.command, flags, terminal),
      (dyno) => {
        warnOfOlderRelease(screen, dyno, newest);
        warnOfUnmounted(context, dyno.unmounted);
      },
    );
  },
});
