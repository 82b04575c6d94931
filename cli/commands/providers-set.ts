import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { readSecret } from '../lib/line/prompt.ts';

export default defineCommand({
  args: {
    provider: { is: 'required', summary: 'a built-in provider (see `kith providers`)' },
    name: { is: 'required', summary: 'name of the setting' },
  },
  flags: { unset: { kind: 'boolean', summary: 'remove the setting' } },
  details:
    'Prompts for the value or reads it from stdin. Settings can contain passwords, and other users could see those on a command line.',
  examples: ['kith providers:set kith-postgresql server', 'kith providers:set kith-redis server < redis-url'],
  async run({ api, screen, args, flags, world }) {
    const value = flags.unset ? null : await readSecret(world, `${args.name} of ${args.provider}: `);
    if (value === '') {
      throw new UsageError(
        'No value was given',
        'Type the value or pipe it in. To remove the setting, use --unset',
      );
    }
    const provider = await screen.progress(
      `${value === null ? 'Unsetting' : 'Setting'} ${args.name} of ${screen.paintErr.cyan(args.provider)}`,
      () =>
        api.patch(`/kith/providers/${encodeURIComponent(args.provider)}`, {
          settings: { [args.name]: value },
        }),
    );
    if (screen.isJson) screen.json(provider);
  },
});
