import { PERMISSIONS_FLAG, namesOf, parseList } from '../lib/hosts/access.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { unchecked } from '../lib/api/unchecked.ts';

export default defineCommand({
  ofApp: true,
  args: { user: { is: 'required', summary: 'e-mail address' } },
  flags: { permissions: PERMISSIONS_FLAG },
  details: 'Removing operate or deploy also ends the links that needed it, as `kith access:remove` does.',
  examples: ['kith access:update ada@example.com --permissions deploy,operate --app blog'],
  async run(context) {
    const { api, screen, args, flags } = context;
    if (flags.permissions === undefined) {
      throw new UsageError('No permissions specified', 'Example: --permissions deploy,operate');
    }
    const permissions = parseList(flags.permissions);
    const path = await context.appPath(`/collaborators/${encodeURIComponent(args.user)}`);
    await screen.finalStep(
      `Updating ${screen.paintErr.green(args.user)} on ${screen.app(await context.app())}`,
      () => api.patch(path, { permissions: unchecked(permissions) }),
      (row) => `done, ${namesOf(row)}`,
    );
  },
});
