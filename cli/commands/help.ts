import { UnknownCommandError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { firstScreen, groupHelp, overview, topicHelp } from '../lib/line/help.ts';
import { isPageName, manualPage } from '../lib/line/manual-page.ts';
import { wayBackFor } from '../lib/line/ways-back.ts';

export default defineCommand({
  args: { command: { is: 'optional' } },
  flags: { all: { kind: 'boolean', summary: 'list every command' } },
  examples: ['kith help ps', 'kith help docs', 'kith help docs/trouble/bad-disk.md'],
  async run({ args, commands, flags, world }) {
    if (args.command === undefined) {
      world.stdout.write(flags.all ? overview(commands) : firstScreen(commands));
      return;
    }
    if (isPageName(args.command)) {
      world.stdout.write(manualPage(args.command));
      return;
    }
    const text =
      (await commands.helpOf(args.command)) ??
      topicHelp(args.command, commands) ??
      groupHelp(args.command, commands);
    if (text === null)
      throw new UnknownCommandError(
        args.command,
        wayBackFor(args.command) ?? 'See `kith help` for all topics',
      );
    world.stdout.write(text);
  },
});
