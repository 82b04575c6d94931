import { defineCommand } from '../lib/line/command.ts';
import { defaultDyno, DYNO_FLAG } from '../lib/dynos/run/default-dyno.ts';
import { commandLine, ENV_FLAG, parseEnv, SCRIPT_HELP } from '../lib/dynos/run/one-off.ts';
import { runAttached } from '../lib/dynos/run/run-attached.ts';
import { terminalOf } from '../lib/line/terminal.ts';

export default defineCommand({
  ofApp: true,
  endsFlags: true,
  args: { command: { is: 'rest', summary: 'shell command to run inside the dyno (default: bash)' } },
  flags: {
    dyno: DYNO_FLAG,
    env: ENV_FLAG,
    'no-tty': { kind: 'boolean', summary: 'run without a terminal' },
  },
  details:
    "The command runs alongside the dyno's process, with the same files and environment, and is stopped when the dyno stops. " +
    "The app's log records who ran a command. " +
    SCRIPT_HELP,
  examples: ['kith ps:exec', 'kith ps:exec --dyno worker.2 ps aux', 'kith ps:exec "cat log/*.log" > all.log'],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const terminal = terminalOf(world, !flags['no-tty']);
    const command = args.command.length === 0 ? 'bash' : commandLine(args.command);
    const name = flags.dyno ?? (await defaultDyno(context));
    const path = await context.appPath(`/dynos/${encodeURIComponent(name)}`);
    const label = `Running ${screen.paintErr.cyan(command)} in ${name} on ${screen.app(await context.app())}`;
    return runAttached(context, terminal, label, () =>
      api.post(path, {
        command,
        env: { ...terminal.env, ...parseEnv(flags.env) },
        ...terminal.params,
      }),
    );
  },
});
