import type { UpgradeStepsResource } from '../../../src/api/hosts/upgrade-step.ts';
import type { ServerStatus } from '../../../src/api/servers/status-types.ts';
import { STORES } from './furnish.ts';

/** Sends a GET to the API as an admin. */
type Api = { call<T>(path: string): Promise<T> };
type Fields = Readonly<Record<string, unknown>>;

/** What must be equal in an upgraded cluster and a new one, if both have `STORES`. */
export async function clusterProfile(api: Api): Promise<Fields> {
  const { settings } = await api.call<Fields>('/kith/cluster');
  const { effects: _, ...policy } = await api.call<Fields>('/kith/protection');
  const { enabled, days } = await api.call<Fields>('/kith/providers/kith-postgresql/history');
  const { steps } = await api.call<UpgradeStepsResource>('/kith/upgrade/steps');
  const servers: Record<string, Fields> = {};
  for (const app of new Set(STORES.map((each) => each.app)))
    for (const server of await api.call<ServerStatus[]>(`/kith/apps/${app}/servers`))
      servers[`${server.engine} of ${app}`] = await serverProfile(api, server);
  return { settings, policy, history: { enabled, days }, servers, steps };
}

async function serverProfile(api: Api, { app, follows, extra }: ServerStatus): Promise<Fields> {
  const path = `/apps/${app.id}`;
  const releases = await api.call<{ current: boolean; slug: { id: string } }[]>(`${path}/releases`);
  const { commit, process_types } = await api.call<Fields>(
    `${path}/slugs/${releases.find(({ current }) => current)?.slug.id}`,
  );
  const formation = (await api.call<Fields[]>(`${path}/formation`)).map(({ type, quantity, size }) => ({
    type,
    quantity,
    size,
  }));
  const vars = Object.keys(await api.call<Fields>(`${path}/config-vars`)).sort();
  return { scripts: commit, process_types, formation, vars, follows, extra };
}
