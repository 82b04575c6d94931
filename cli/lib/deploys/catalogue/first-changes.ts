/* What only a new installation gets. It is set once and stays out of the plan, so updates neither add nor undo it. */
import { openHosts, shortageOn } from '../../../../src/api/entry-needs.ts';
import { CACHES_VAR } from '../../../../src/dynos/containers/cache-folders.ts';
import { volumesPath } from '../../data/volumes.ts';
import type { Context } from '../../line/context.ts';
import { changeIf, type Change } from '../compose/apply/change.ts';
import type { ServicePlan } from '../compose/plan/plan-types.ts';
import { AT_HOME, MAIN_SERVICE, needsOf, type CatalogueEntry } from './entries.ts';
import type { Answers } from './questions.ts';
import { formatMiB } from '../../../../src/lib/text/format-size.ts';

/** The service's app must exist. */
export async function firstChanges(
  context: Context,
  entry: CatalogueEntry,
  service: ServicePlan,
  answers: Answers,
): Promise<readonly Change[]> {
  return [
    ...(await homeChanges(context, entry, service)),
    ...(await cacheChanges(context, entry, service)),
    ...(await reservationChanges(context, entry, service, answers)),
  ];
}

export async function allowedNetworks({ api }: Context, app: string): Promise<string | undefined> {
  return (await api.get(`/kith/apps/${app}/routing`)).rules?.['allow'];
}

/** An update must never close an installation that is public. A private entry has the rule in its plan. */
async function homeChanges(
  context: Context,
  entry: CatalogueEntry,
  { service, type, app }: ServicePlan,
): Promise<readonly Change[]> {
  if (service !== MAIN_SERVICE || type !== 'web' || entry.private) return [];
  return changeIf((await allowedNetworks(context, app)) === undefined, `routing: allow=${AT_HOME}`, () =>
    context.api.patch(`/kith/apps/${app}/routing`, { rules: { allow: AT_HOME } }),
  );
}

async function cacheChanges(
  { api }: Context,
  { caches, cache_folders }: CatalogueEntry,
  { service, app, volumes }: ServicePlan,
): Promise<readonly Change[]> {
  const folders = (cache_folders[service] ?? []).filter((folder) =>
    volumes.some(({ path }) => folder.startsWith(`${path}/`)),
  );
  const isUnset = folders.length > 0 && !(CACHES_VAR in (await api.get(`/apps/${app}/config-vars`)));
  // A volume without a copy would keep those beside it from failing over.
  const hasOnlyCaches = volumes.length > 0 && volumes.every(({ name }) => caches.includes(name));
  const own = hasOnlyCaches ? await api.get(volumesPath(app)) : [];
  return [
    ...changeIf(isUnset, `keep ${folders.join(' and ')} out of copies and backups`, () =>
      api.patch(`/apps/${app}/config-vars`, { [CACHES_VAR]: folders.join(',') }),
    ),
    ...own.flatMap(({ name, warn }) =>
      changeIf(caches.includes(name) && warn !== false, `make no live copy of ${name}`, () =>
        api.patch(`${volumesPath(app, name)}/settings`, { warn: false }),
      ),
    ),
  ];
}

/**
 * No volume leads a part to a host with its memory, so a reservation does. One that no host could meet would keep the
 * part from starting, and with one host there is nothing to choose.
 */
async function reservationChanges(
  { api }: Context,
  entry: CatalogueEntry,
  { service, app, type, quantity }: ServicePlan,
  answers: Answers,
): Promise<readonly Change[]> {
  const reserved_mib = entry.parts[service]?.memory_mib;
  if (reserved_mib === undefined || quantity === 0) return [];
  const hosts = openHosts(await api.get('/kith/peers'));
  if (hosts.length < 2 || hosts.every((host) => shortageOn(needsOf(entry, answers), host) !== null))
    return [];
  const path = `/kith/apps/${app}/containers/${type}` as const;
  return changeIf(
    (await api.get(path)).reserved_mib == null,
    `reserve ${formatMiB(reserved_mib)} of memory`,
    () => api.patch(path, { reserved_mib }),
  );
}
