import { PERMISSIONS_FLAG, namesOf, parseList } from '../lib/hosts/access.ts';
import { defineCommand } from '../lib/line/command.ts';
import { unchecked } from '../lib/api/unchecked.ts';

export default defineCommand({
  ofApp: true,
  args: { user: { is: 'required', summary: 'e-mail address' } },
  flags: { permissions: PERMISSIONS_FLAG },
  details:
    'The default permissions are view, deploy and operate. If the user has no token yet, create one with `kith tokens:create USER --role collaborator`.',
  examples: ['kith access:add ada@example.com --permissions deploy --app blog'],
  async run(context) {
    const { api, screen, args, flags } = context;
    const path = await context.appPath('/collaborators');
    const permissions = flags.permissions === undefined ? undefined : parseList(flags.permissions);
    await screen.finalStep(
      `Adding ${screen.paintErr.green(args.user)} to ${screen.app(await context.app())}`,
      () => api.post(path, { user: args.user, permissions: unchecked(permissions) }),
      (row) => `done, ${namesOf(row)}`,
    );
  },
});
