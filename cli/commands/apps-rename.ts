import { defineCommand } from '../lib/line/command.ts';
import { warnOfLostNames } from '../lib/network/lost-names.ts';
import { git } from '../lib/deploys/push/git.ts';
import { appRemotes, gitBase, gitUrl } from '../lib/deploys/push/git-setup.ts';
import { urlToOpen } from '../../src/lib/names/app-urls.ts';

export default defineCommand({
  ofApp: true,
  args: { newname: { is: 'required', summary: 'new app name' } },
  examples: ['kith apps:rename blog --app calm-sea-1'],
  async run(context) {
    const { api, screen, args, world } = context;
    const former = await context.app();
    const path = await context.appPath();
    const app = await screen.progress(`Renaming ${screen.app(former)} to ${screen.app(args.newname)}`, () =>
      api.patch(path, { name: args.newname }),
    );
    const remotes = await appRemotes(context, former);
    for (const { name, url } of remotes) {
      await git(world, 'remote', 'set-url', name, gitUrl(url.slice(0, url.lastIndexOf('/')), app.name));
    }
    if (screen.isJson) return screen.json(app);
    const repository = context.site === null ? ` | ${gitUrl(await gitBase(context), app.name)}` : '';
    screen.line(urlToOpen(app) + repository);
    for (const remote of remotes) screen.note(`Git remote ${remote.name} updated`);
    if (former === app.name) return;
    const suffixes = ['.local', '.localhost', new URL(app.web_url).hostname.slice(app.name.length)];
    await warnOfLostNames(
      context,
      app.name,
      suffixes.map((suffix) => former + suffix),
    );
  },
});
