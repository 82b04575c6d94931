import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { parseMount, sharesPath } from '../lib/data/volumes.ts';

export default defineCommand({
  ofApp: true,
  args: { place: { is: 'required', summary: 'TYPE:/PATH, as in worker:/app/data' } },
  flags: { with: { value: 'APP', summary: "app that mounts this app's volume" } },
  details: 'The volume keeps its files, and the dynos restart without it. Either app can end a share.',
  examples: ['kith volumes:unshare web:/srv -a proxy', 'kith volumes:unshare web:/srv --with proxy -a blog'],
  async run(context) {
    const { api, screen, args, flags } = context;
    const app = await context.app();
    const user = flags.with ?? app;
    const { type, path } = parseMount(args.place);
    const share = (await api.get(sharesPath(app))).find(
      (each) => [each.app.name, each.app.id].includes(user) && each.type === type && each.path === path,
    );
    if (share === undefined)
      throw new CliError(`"${user}" has no shared volume at ${args.place}`, {
        hint: `See \`kith volumes -a ${app}\``,
      });
    await screen.progress(`Unmounting ${args.place} on ${screen.app(user)}`, () =>
      api.delete(sharesPath(app, share.id)),
    );
    if (screen.isJson) screen.json(share);
  },
});
