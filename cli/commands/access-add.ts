import { PERMISSIONS_FLAG, parseList } from '../lib/hosts/access.ts';
import { shareApp } from '../lib/hosts/share-app.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: { user: { is: 'required', summary: 'e-mail address' } },
  flags: {
    permissions: PERMISSIONS_FLAG,
    link: { kind: 'boolean', summary: "print a new user's sign-in link in a script too" },
  },
  details:
    'The default permissions are view, deploy and operate. A new user sees only this app, and an existing user keeps their role. An admin gets a sign-in link to send to a new user, and can repeat the command to replace it. That changes no permissions. The link is a secret, so scripts and CI get one only with --link.',
  examples: ['kith access:add ada@example.com --permissions deploy --app blog'],
  async run(context) {
    const { args, flags } = context;
    if (flags.link && context.site !== null)
      throw new UsageError('Cannot create a sign-in link with --site', 'Log in at the site');
    const permissions = flags.permissions === undefined ? undefined : parseList(flags.permissions);
    await shareApp(context, { user: args.user, permissions, wantsLink: flags.link });
  },
});
