import type { AppResource } from '../../../../../src/api/app.ts';
import type { Client } from '../../../api/client.ts';
import { orAbsent } from '../../../api/or-absent.ts';
import type { ConfigVars } from '../../config-vars.ts';
import { foreignApps } from '../../../foreign-apps.ts';
import { CliError } from '../../../line/cli-error.ts';
import { markerOf, type Marker } from './marker.ts';
import { fingerprint, MARKER_VAR } from '../../../../../src/lib/settings/compose-marker.ts';

export type ProjectApp = { readonly app: string; readonly config: ConfigVars; readonly marker: Marker };

/** The apps of a project in the order of starting. They are found by their group, so renaming one does no harm. */
export async function projectApps(api: Client, project: string): Promise<readonly ProjectApp[]> {
  const found: ProjectApp[] = [];
  for (const app of await groupApps(api, project)) {
    const config = await api.get(`/apps/${app}/config-vars`);
    const marker = markerOf(config);
    if (marker?.project === project) found.push({ app, config, marker });
  }
  return found.sort((a, b) => a.marker.depth - b.marker.depth || a.app.localeCompare(b.app));
}

/** The names of all apps in the project's group, including those that are not services. */
export async function groupApps(api: Client, project: string): Promise<readonly string[]> {
  const grouped = await api.get('/kith/service-names');
  return grouped.filter(({ group }) => group === project).map(({ app }) => app.name);
}

export async function mustFindProjectApps(api: Client, project: string): Promise<readonly ProjectApp[]> {
  const apps = await projectApps(api, project);
  if (apps.length > 0) return apps;
  const group =
    (await api.get('/kith/service-names')).find(({ app }) => app.name === project)?.group ?? project;
  throw new CliError(`The project "${project}" has no apps`, {
    missing: project,
    hint:
      group === project
        ? 'Run `kith names` to list projects as groups'
        : `The app of that name belongs to "${group}". Use that as the project's name`,
  });
}

/**
 * Null if the name is free.
 * @throws CliError if the app is not this service
 */
export async function findOwnApp(api: Client, app: string, wanted: Marker): Promise<ProjectApp | null> {
  const config = await orAbsent(api.get(`/apps/${app}/config-vars`));
  if (config === null) return null;
  const marker = markerOf(config);
  const { project, service, catalogue } = wanted;
  if (
    marker?.project === project &&
    marker.service === service &&
    marker.catalogue?.entry === catalogue?.entry
  )
    return { app, config, marker };
  throw new CliError(
    `The app "${app}" already exists and was not created for this service. Nothing was changed`,
    {
      hint: `Choose another name with ${catalogue === undefined ? '-p' : '--name'} NAME`,
    },
  );
}

/** Gives the app its name last. An interrupted run therefore leaves no app that looks like somebody else's. */
export async function createOwnApp(
  api: Client,
  app: string,
  marker: Marker,
  rules?: Readonly<Record<string, string>>,
): Promise<AppResource> {
  const { email } = await api.get('/account');
  const name = `compose-${fingerprint([app, email])}`;
  const draft = (await orAbsent(api.get(`/apps/${name}`))) ?? (await api.post('/apps', { name }));
  const [foreign] = await foreignApps(api, [name]);
  const reason = draft.owner.email === email ? foreign?.reason : `belongs to ${draft.owner.email}`;
  if (reason !== undefined)
    throw new CliError(`Cannot create "${app}": the app with its temporary name "${name}" ${reason}`, {
      hint: 'Rename that app',
    });
  await api.patch(`/apps/${name}/config-vars`, { [MARKER_VAR]: JSON.stringify(marker) });
  if (rules !== undefined) await api.patch(`/kith/apps/${name}/routing`, { rules });
  return api.patch(`/apps/${name}`, { name: app });
}
