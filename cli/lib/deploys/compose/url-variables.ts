import { admitsOnlyHosts, urlToOpen } from '../../../../src/lib/names/app-urls.ts';
import type { Client } from '../../api/client.ts';
import { projectApps, type ProjectApp } from './apply/project-apps.ts';
import type { ProjectFiles } from './file/project.ts';
import { readLocalText } from './file/read-local.ts';
import type { Plan } from './plan/plan-types.ts';
import { serviceUrls } from './service-urls.ts';

/** Origins by service. */
export type ServiceUrls = Readonly<Record<string, string>>;

/** Stands for the URL of an app that does not exist yet. No dyno gets it. */
export const PENDING_URL = 'http://pending.invalid';

/** The variables `KITH_URL_SERVICE` that the files use, and that the user has not set. */
export function urlVariables({ files, variables }: ProjectFiles): readonly string[] {
  return files
    .map((file) => readLocalText(file).replaceAll(/\$\$|^[ \t]*#.*/gm, ''))
    .flatMap((text) => text.match(/(?<=\$\{?)KITH_URL_\w+/g) ?? [])
    .filter((name) => !variables.has(name));
}

/** For the first plan, which finds out what the services are. */
export function withPendingUrls(found: ProjectFiles, names: readonly string[]): ProjectFiles {
  const added = names.map((name) => [name, PENDING_URL] as const);
  return { ...found, variables: new Map([...found.variables, ...added]) };
}

export function withUrls(found: ProjectFiles, urls: ServiceUrls): ProjectFiles {
  const added = Object.entries(urls).map(([service, url]) => [variableOf(service), url] as const);
  return { ...found, variables: new Map([...found.variables, ...added]) };
}

/** Leaves out the services that have no web port, and those that neither exist nor belong to this run. */
export async function readUrls(api: Client, plan: Plan, names: readonly string[]): Promise<ServiceUrls> {
  const apps = await projectApps(api, plan.project);
  const urls: Record<string, string> = {};
  for (const service of plan.declared.filter((each) => names.includes(variableOf(each)))) {
    const live = apps.find(({ marker }) => marker.service === service);
    const { type, rules } = plan.services.find((each) => each.service === service) ?? live?.marker ?? {};
    if (type !== 'web') continue;
    urls[service] = live === undefined ? PENDING_URL : await originOf(api, live, rules);
  }
  return urls;
}

/** The agent does not know yet of the rules that this run will set. */
async function originOf(
  api: Client,
  { app, marker }: ProjectApp,
  rules: ProjectApp['marker']['rules'] = {},
): Promise<string> {
  const live = await api.get(`/apps/${app}`);
  const isClosing = rules['allow'] !== marker.rules?.['allow'] && admitsOnlyHosts(rules['allow']);
  const url = new URL(isClosing ? (live.local_url ?? live.web_url) : urlToOpen(live));
  if (isClosing) url.hostname = `${app}.localhost`;
  return serviceUrls(url.origin, rules)[0] ?? url.origin;
}

function variableOf(service: string): string {
  return `KITH_URL_${service.toUpperCase().replaceAll(/\W/g, '_')}`;
}
