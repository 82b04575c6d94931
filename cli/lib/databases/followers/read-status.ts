import { ENGINE_NAMES } from '../../../../src/api/servers/engines.ts';
import type { ServerStatus } from '../../../../src/api/servers/status-types.ts';
import type { Engine } from '../../../../src/ledger/volumes/roles-types.ts';
import type { Client } from '../../api/client.ts';
import { orAbsent } from '../../api/or-absent.ts';
import { CliError } from '../../line/cli-error.ts';

export function providerPath<Rest extends string>(
  engine: Engine,
  rest: Rest,
): `/kith/providers/${string}/${Rest}` {
  return `/kith/providers/${ENGINE_NAMES[engine].provider}/${rest}`;
}

export async function mustStatus(api: Client, engine: Engine): Promise<ServerStatus> {
  const status = await orAbsent(api.get(providerPath(engine, 'status')));
  if (status !== null) return status;
  const { title, provider } = ENGINE_NAMES[engine];
  const providers = await api.get('/kith/providers');
  if (providers.some(({ id, app }) => id === provider && app != null))
    throw new CliError('This agent is too old for followers', { hint: 'Run `kith upgrade PACKAGE`' });
  throw new CliError(`Kith does not run a ${title} server in this cluster`, {
    hint: `To start one: kith providers:run ${provider}`,
  });
}

/** The database servers that an app uses or runs. An older agent reports none. */
export async function serversOf(api: Client, app: string): Promise<readonly ServerStatus[]> {
  return (await orAbsent(api.get(`/kith/apps/${encodeURIComponent(app)}/servers`))) ?? [];
}
