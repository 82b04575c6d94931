import { ENGINES, serverKind } from '../../../../src/lib/databases/engines.ts';
import { serviceForHeroku } from '../../../../src/lib/databases/heroku-names.ts';
import type { Client } from '../../api/client.ts';
import type { AddonResource } from '../../../../src/api/addons/addon.ts';

/** The provider whose server the agent would start for an add-on of this plan, or null. */
export async function missingServer(api: Client, plan: string): Promise<string | null> {
  const [name = ''] = plan.split(':');
  const kind = serverKind(serviceForHeroku(name));
  if (kind === null) return null;
  const providers = await api.get('/kith/providers');
  const found = providers.find(({ id }) => id === name) ?? providers.find(({ id }) => id === kind.provider);
  const isMissing = found?.settings.some((setting) => setting.name === 'server' && !setting.set) === true;
  return isMissing && found.can_set_up === true ? found.id : null;
}

/** The name of the server that the agent starts for this add-on alone, or null. */
export async function extraServerOf(api: Client, { id, plan }: AddonResource): Promise<string | null> {
  if (!plan.name.startsWith(`${ENGINES.redis.provider}:`)) return null;
  const redis = await api.get(`/kith/addons/${id}/redis`).catch(() => null);
  return redis === null || redis.server === ENGINES.redis.provider ? null : redis.server;
}
