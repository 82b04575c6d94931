import { teamPath } from '../lib/hosts/access.ts';
import { defineCommand } from '../lib/line/command.ts';
import { showAccessChange } from '../lib/hosts/issued.ts';

export default defineCommand({
  args: { user: { is: 'required', summary: 'e-mail address' } },
  details:
    "Revokes the user's tokens and open invitations, and removes them as a collaborator from all apps. Lists what they issued for others. They still own their apps until you run `kith apps:transfer`. Those apps lose the groups, volumes, add-ons and pipelines of other users, so transfer them first.",
  async run({ api, screen, args }) {
    const path = await teamPath(api, `/members/${encodeURIComponent(args.user)}`);
    const removed = await screen.progress(`Removing ${screen.paintErr.green(args.user)}`, () =>
      api.delete(path),
    );
    showAccessChange(screen, removed.access, { kind: 'user', name: removed.email });
    if (screen.isJson) screen.json(removed);
  },
});
