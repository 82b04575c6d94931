import { orAbsent } from '../../../api/or-absent.ts';
import { foreignApps } from '../../../foreign-apps.ts';
import { CliError } from '../../../line/cli-error.ts';
import type { Context } from '../../../line/context.ts';
import type { Plan } from '../plan/plan-types.ts';
import type { UpOptions } from './change.ts';
import { groupApps, projectApps } from './project-apps.ts';

/**
 * Checks the apps that a run would change, or share a group with.
 * @throws CliError if the project's name leads to another user's apps
 */
export async function mustOwnProject(
  { api, screen }: Context,
  { project, services }: Plan,
  options: UpOptions,
): Promise<void> {
  const grouped = await groupApps(api, project);
  const foreignInGroup = await foreignApps(api, grouped, options.owners);
  // Once the group has an app of the caller's, others could join it only with permission.
  const isOwnGroup = foreignInGroup.length < grouped.length;
  const known = isOwnGroup ? await projectApps(api, project) : [];
  const apps = new Set(isOwnGroup ? known.map(({ app }) => app) : grouped);
  for (const { service, app } of services) {
    if (known.some(({ marker }) => marker.service === service)) continue;
    if ((await orAbsent(api.get(`/apps/${app}`))) !== null) apps.add(app);
  }
  const found = await foreignApps(api, [...apps], options.owners);
  const refused = found.find(({ isInvited }) => !isInvited);
  if (refused !== undefined) {
    const { app, user, reason } = refused;
    throw new CliError(
      `Cannot use the project "${project}": the app "${app}" ${reason}. Nothing was changed`,
      {
        hint: [
          `For a separate project, choose another name with ${options.catalogue === undefined ? '-p' : '--name'} NAME.`,
          `To work on this one, ask for \`kith access:add USER --app APP\`, or as an admin add --owner ${user}. That user then gets your passwords, and may run the services as root`,
        ].join('\n'),
      },
    );
  }
  if (options.isRepeated === true) return;
  for (const user of new Set(found.map((each) => each.user)))
    screen.warn(`The project "${project}" belongs to ${user}, who can read all its passwords`);
}
