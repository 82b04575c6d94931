import type { VolumeShareResource } from '../../src/api/data/volume-share.ts';
import type { Client } from '../lib/api/client.ts';
import { mustFindProjectApps } from '../lib/compose/apply/project-apps.ts';
import { stopApp } from '../lib/compose/apply/wait.ts';
import { chosenProject, PROJECT_FLAGS, projectName } from '../lib/compose/file/project.ts';
import { foreignApps } from '../lib/foreign-apps.ts';
import { CliError, UsageError } from '../lib/line/cli-error.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';
import { readShares, sharesPath } from '../lib/data/volumes.ts';

export default defineCommand({
  args: { services: { is: 'rest', summary: 'only these services' } },
  flags: {
    ...PROJECT_FLAGS,
    volumes: { kind: 'boolean', short: 'v', summary: 'also destroy the apps and their volumes' },
    confirm: confirmFlag('NAME', 'project name, to confirm'),
  },
  details:
    'Stops each service before those that it depends on. Apps and data stay, unless you add --volumes.',
  examples: ['kith compose:down', 'kith compose:down -p shop --volumes --confirm shop'],
  async run(context) {
    const { api, screen, flags, args, world } = context;
    const project = projectName(world, chosenProject(flags));
    const all = await mustFindProjectApps(api, project);
    // Like -a, a name that the user has typed may address any user's apps. A folder's name may match by accident.
    const isNamed = flags['project-name'] !== undefined;
    const foreign = await foreignApps(
      api,
      all.map(({ app }) => app),
    );
    for (const { app, reason } of foreign.filter(({ isInvited }) => !isInvited)) {
      if (!isNamed)
        throw new CliError(
          `Cannot stop the project "${project}": the app "${app}" ${reason}. Nothing was changed`,
          {
            hint: `If you mean that project, add -p ${project}`,
          },
        );
      screen.warn(`The app "${app}" ${reason}`);
    }
    const services = all.map(({ marker }) => marker.service);
    const unknown = args.services.find((name) => !services.includes(name));
    if (unknown !== undefined)
      throw new UsageError(`There is no service "${unknown}"`, `Available services: ${services.join(', ')}`);
    const apps = all
      .filter(({ marker }) => args.services.length === 0 || args.services.includes(marker.service))
      .map(({ app }) => app)
      .toReversed();
    const shares = flags.volumes ? await sharesAmong(api, apps) : [];
    if (flags.volumes)
      await confirm(
        world,
        project,
        flags.confirm,
        `This destroys ${apps.join(', ')} with all releases, volumes and add-ons`,
      );
    for (const app of apps) await screen.progress(`Stopping ${screen.app(app)}`, () => stopApp(context, app));
    for (const { app, id } of shares) await api.delete(sharesPath(app.name, id));
    for (const app of flags.volumes ? apps : [])
      await screen.progress(`Destroying ${screen.app(app)}`, () => api.delete(`/apps/${app}`));
    if (screen.isJson) screen.json({ project, apps, destroyed: flags.volumes });
  },
});

/** @throws CliError if an app that stays mounts a volume of these apps */
async function sharesAmong(api: Client, apps: readonly string[]): Promise<readonly VolumeShareResource[]> {
  const shares: VolumeShareResource[] = [];
  for (const app of apps)
    shares.push(...(await readShares(api, app)).filter((share) => share.app.name !== app));
  const outside = shares.find(({ app }) => !apps.includes(app.name));
  if (outside === undefined) return shares;
  const { app, volume, type, path } = outside;
  throw new CliError(
    `"${app.name}" uses the volume "${volume?.name}" of "${volume?.app.name}". Nothing was changed`,
    {
      hint: `Destroy both services, or run \`kith volumes:unshare ${type}:${path} -a ${app.name}\``,
    },
  );
}
