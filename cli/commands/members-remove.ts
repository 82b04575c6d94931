import { teamPath } from '../lib/access.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { user: { is: 'required', summary: 'e-mail address' } },
  details:
    "Revokes the user's tokens and removes them as a collaborator from all apps. They still own their apps until you run `kith apps:transfer`. With the safeguard end-links, those apps lose the groups, volumes, add-ons and pipelines of other users, so transfer them first.",
  async run({ api, screen, args }) {
    const path = await teamPath(api, `/members/${encodeURIComponent(args.user)}`);
    await screen.finalStep(`Removing ${screen.paintErr.green(args.user)}`, () => api.delete(path));
  },
});
