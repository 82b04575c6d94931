import { serviceForHeroku } from '../../../src/databases/heroku-names.ts';
import { serverKind } from '../../../src/databases/servers.ts';
import type { Client } from '../api/client.ts';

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
