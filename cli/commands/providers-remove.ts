import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';

export default defineCommand({
  args: { provider: { is: 'required' } },
  flags: { confirm: confirmFlag('ID', 'provider id, to confirm') },
  async run({ api, screen, args, flags, world }) {
    await confirm(world, args.provider, flags.confirm, `This removes the add-on provider ${args.provider}`);
    await screen.finalStep(`Removing ${args.provider}`, () =>
      api.delete(`/kith/providers/${encodeURIComponent(args.provider)}`),
    );
  },
});
