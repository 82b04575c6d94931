import { mustFindProjectApps } from '../lib/deploys/compose/apply/project-apps.ts';
import { destroyApps, mustNotShareOutside, stopApps } from '../lib/deploys/compose/lifecycle.ts';
import { chosenProject, PROJECT_FLAGS, projectName } from '../lib/deploys/compose/file/project.ts';
import { foreignApps } from '../lib/foreign-apps.ts';
import { CliError, UsageError } from '../lib/line/cli-error.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';
import { stopsAtSites } from '../lib/sites/stops.ts';

export default defineCommand({
  args: { services: { is: 'rest', summary: 'only these services' } },
  flags: {
    ...PROJECT_FLAGS,
    volumes: { kind: 'boolean', short: 'v', summary: 'also destroy the apps and their volumes' },
    confirm: confirmFlag('NAME', 'project name, to confirm'),
  },
  details:
    'Stops each service before those that it depends on, and pauses its jobs until `kith compose:up`. Apps and data stay, unless you add --volumes. For a week, `kith apps:restore PROJECT` undoes that.',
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
    if (flags.volumes) await mustNotShareOutside(api, apps);
    if (flags.volumes)
      await confirm(
        world,
        project,
        flags.confirm,
        `This destroys ${apps.join(', ')} with all releases, volumes and add-ons${flags.confirm === undefined ? await stopsAtSites(context, apps) : ''}`,
      );
    await (flags.volumes ? destroyApps(context, project, apps) : stopApps(context, apps));
    if (screen.isJson) screen.json({ project, apps, destroyed: flags.volumes });
  },
});
