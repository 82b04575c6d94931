import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { APP_FLAGS } from '../lib/line/specs.ts';
import { confirm } from '../lib/line/confirm.ts';
import { appRemotes } from '../lib/deploys/push/git-setup.ts';
import { git } from '../lib/deploys/push/git.ts';
import { offerRestore } from '../lib/data/app-trash.ts';
import { stopsAtSites } from '../lib/sites/stops.ts';

export default defineCommand({
  args: { name: { is: 'optional', sameAs: 'app' } },
  flags: {
    ...APP_FLAGS,
    confirm: confirmFlag('NAME', 'app name, to confirm'),
  },
  details:
    'For a week, `kith apps:restore NAME` brings the app back with its volumes and its PostgreSQL, MySQL and Redis add-ons. Other add-ons are deleted at once.',
  examples: ['kith apps:destroy blog --confirm blog'],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const named = args.name ?? (await context.app());
    const path = `/apps/${encodeURIComponent(named)}` as const;
    const { name } = await api.get(path);
    const atSites = flags.confirm === undefined ? await stopsAtSites(context, [name]) : '';
    await confirm(
      world,
      name,
      flags.confirm,
      `This destroys ⬢ ${name} with all its dynos, releases, volumes and add-ons${atSites}`,
    );
    const app = await screen.progress(`Destroying ${screen.app(name)}`, () => api.delete(path));
    for (const remote of await appRemotes(context, name)) await git(world, 'remote', 'remove', remote.name);
    await offerRestore(context, app.id);
    if (screen.isJson) screen.json(app);
  },
});
