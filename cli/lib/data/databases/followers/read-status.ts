import { ENGINES } from '../../../../../src/lib/databases/engines.ts';
import { serverKey } from '../../../../../src/api/servers/engines.ts';
import type { ServerStatus } from '../../../../../src/api/servers/status-types.ts';
import type { Engine } from '../../../../../src/ledger/volumes/roles-types.ts';
import type { Client } from '../../../api/client.ts';
import { orAbsent } from '../../../api/or-absent.ts';
import { CliError, UsageError } from '../../../line/cli-error.ts';

export function providerPath<Rest extends string>(
  status: ServerStatus,
  rest: Rest,
): `/kith/providers/${string}/${Rest}` {
  return `/kith/providers/${serverKey(status)}/${rest}`;
}

/** The server that `app` runs or uses, or else the provider's. */
export async function mustStatus(api: Client, engine: Engine, app?: string): Promise<ServerStatus> {
  const { title, provider } = ENGINES[engine];
  const used = engine === 'redis' && app !== undefined ? await redisServerOf(api, app) : undefined;
  const status = used ?? (await orAbsent(api.get(`/kith/providers/${provider}/status`)));
  if (status !== null) return status;
  throw new CliError(`Kith does not run a ${title} server in this cluster`, {
    hint: `To start one: kith providers:run ${provider}`,
  });
}

/** The database servers that an app uses or runs. None if the app is gone. */
export async function serversOf(api: Client, app: string): Promise<readonly ServerStatus[]> {
  return (await orAbsent(api.get(`/kith/apps/${encodeURIComponent(app)}/servers`))) ?? [];
}

async function redisServerOf(api: Client, app: string): Promise<ServerStatus | undefined> {
  const all = (await serversOf(api, app)).filter(({ engine }) => engine === 'redis');
  const usual = all.find(({ extra }) => !extra);
  if (usual !== undefined || all.length < 2) return usual ?? all[0];
  throw severalServers(app, all);
}

/** For a command that must not fall back on the provider's server. */
export async function mustUseOneServer(api: Client, engine: Engine, app: string): Promise<void> {
  const all = (await serversOf(api, app)).filter((server) => server.engine === engine);
  if (all.length > 1) throw severalServers(app, all);
  if (all.length === 0)
    throw new CliError(`"${app}" uses no ${ENGINES[engine].title} server that Kith runs`, {
      hint: 'See `kith apps`',
    });
}

function severalServers(app: string, all: readonly ServerStatus[]): UsageError {
  const flags = all.map((server) => `-a ${server.app.name}`);
  return new UsageError(`"${app}" uses several Redis servers`, `Specify one: ${flags.join(' or ')}`);
}
