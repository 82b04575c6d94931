import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { overview } from '../lib/line/help.ts';

export default defineCommand({
  args: { command: { is: 'optional' } },
  async run({ args, commands, world }) {
    const text = args.command === undefined ? overview(commands) : await commands.helpOf(args.command);
    if (text === null)
      throw new CliError(`${args.command} is not a kith command`, {
        hint: 'See `kith help` for all commands',
        exit: 127,
      });
    world.stdout.write(text);
  },
});
