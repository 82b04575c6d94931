import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { APP_FLAGS } from '../lib/line/specs.ts';
import { confirm } from '../lib/line/confirm.ts';
import { appRemotes } from '../lib/deploy/git-setup.ts';
import { ApiError } from '../lib/line/cli-error.ts';
import type { Context } from '../lib/line/context.ts';
import { git } from '../lib/deploy/git.ts';
import { offerRestore } from '../lib/data/app-trash.ts';

export default defineCommand({
  args: { name: { is: 'optional' } },
  flags: {
    ...APP_FLAGS,
    confirm: confirmFlag('NAME', 'app name, to confirm'),
  },
  details:
    'For a week, `kith apps:restore NAME` brings the app back with its volumes and its PostgreSQL and Redis add-ons. Other add-ons and its logs are deleted at once.',
  examples: ['kith apps:destroy blog --confirm blog'],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const named = args.name ?? (await context.app());
    const path = `/apps/${encodeURIComponent(named)}` as const;
    const { name } = await api.get(path);
    const atSites =
      flags.confirm === undefined && (await runsAtSites(context, name))
        ? ', and stops it at all its sites'
        : '';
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

async function runsAtSites({ api }: Context, app: string): Promise<boolean> {
  try {
    return (await api.get(`/kith/apps/${app}/rollout`)).sites > 0;
  } catch (error) {
    // Older agents have no sites.
    if (error instanceof ApiError && error.status === 404) return false;
    throw error;
  }
}
