import { Readable } from 'node:stream';
import { notFound, PlatformError } from '../../../src/errors.ts';
import type { Addon } from '../../../src/ledger/addons/addon-types.ts';
import { nextAddonStep } from '../../../src/ledger/addons/addon-work.ts';
import { closedBy, recoverCommand } from '../../../src/ledger/volumes/recovery.ts';
import { addonDataEndpoints, loadQuery } from '../../../src/api/endpoints/addon-data.ts';
import type { Permission } from '../../../src/rights.ts';
import type { AddonResource } from '../../../src/api/addons/addon.ts';
import type { ConnectionsResource, EndedConnectionsResource } from '../../../src/api/addons/connection.ts';
import type { ConnectionEnding } from '../../../src/interfaces/addon-provider.ts';
import type { Counts } from '../../../src/data/databases/data-counts.ts';
import { accepted, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import { download } from '../download.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { withUpload } from '../read-upload.ts';
import { mustAddon, mustBeAllowedAddon, seenAddon, shown } from './addons.ts';
import { withTrash } from './trash-replaced.ts';
import { parseParams } from '../../../src/api/parse-params.ts';
import type { Warned } from '../../../src/api/data/volume.ts';
import { inView } from './in-view.ts';
import type { RedisResource } from '../../../src/api/addons/redis.ts';
import type { OutliersResource, PostgresResource } from '../../../src/api/addons/postgres.ts';
import { hasDumpBackups } from '../../../src/lib/databases/engines.ts';

export const addonDataRoutes = [
  route(addonDataEndpoints.rotate, rotate),
  route(addonDataEndpoints.redis, showRedis),
  route(addonDataEndpoints.setRedis, (request, body) => setPolicy(request, body.maxmemory_policy)),
  route(addonDataEndpoints.separate, separate),
  route(addonDataEndpoints.dump, dump),
  route(addonDataEndpoints.restore, (request) => restore(request, null)),
  route(addonDataEndpoints.replace, (request) => restore(request, true)),
  route(addonDataEndpoints.counts, counts),
  route(addonDataEndpoints.connections, connections),
  route(addonDataEndpoints.postgres, showPostgres),
  route(addonDataEndpoints.outliers, outliers),
  route(addonDataEndpoints.resetOutliers, resetOutliers),
  route(addonDataEndpoints.kill, (request, { pid, force }) => kill(request, { pid, closes: force === true })),
  route(addonDataEndpoints.killAll, (request) => kill(request, { pid: null, closes: true })),
];

/** How long a rotation waits for its releases, and `redis:separate` for a rotation to end. */
const ROTATE_WAIT_MS = 25_000;
// An idle timeout, because the total duration of a transfer is unpredictable.
const SILENCE_MS = 150_000;

/** Normally responds once the apps have the new credentials. The peer with the add-on's duty finishes the rotation. */
async function rotate(request: ApiRequest): Promise<Reply<AddonResource>> {
  const addon = ownAddon(request, 'operate');
  if (!request.api.addons.rotates(addon.service)) {
    throw new PlatformError(
      'invalid_params',
      `Cannot rotate the credentials of "${addon.name}": "${addon.service}" does not support rotation`,
    );
  }
  const before = addon.configVersion;
  await request.command({ type: 'addon.rotate', app: addon.app, addon: addon.id });
  const isReleased = (): boolean => {
    const now = mustAddon(request, addon.id);
    const step = nextAddonStep(request.view(), now);
    return now.configVersion !== before && (step === null || step.do === 'end-rotation');
  };
  await inView(request, ROTATE_WAIT_MS, isReleased);
  const answer = shown(request, mustAddon(request, addon.id));
  return isReleased() ? ok(answer) : accepted(answer);
}

function showRedis(request: ApiRequest): Reply<RedisResource> {
  return ok(request.api.redisServers.describe(seenAddon(request)));
}

async function setPolicy(request: ApiRequest, policy: string): Promise<Reply<RedisResource>> {
  const { api, context } = request;
  await api.redisServers.setPolicy(ownAddon(request, 'operate'), policy, context.user, api.closing);
  return showRedis(request);
}

async function separate(request: ApiRequest): Promise<Reply<RedisResource>> {
  const { redisServers } = request.api;
  const addon = ownAddon(request, 'operate');
  // A rotation ends some seconds after its answer, and no command waits for that.
  if (redisServers.describe(addon).state === 'shared')
    await inView(request, ROTATE_WAIT_MS, () => mustAddon(request, addon.id).rotation === null);
  await redisServers.separate(ownAddon(request, 'operate'), request.context.user);
  return showRedis(request);
}

/** Requires `deploy`, like config vars: anyone who can read the add-on's URL can read its data. */
async function dump(request: ApiRequest): Promise<null> {
  const { api } = request;
  const addon = ownAddon(request, 'deploy');
  using watch = api.openStreams.watch(request.grant('deploy', addon.app));
  const signal = request.signal(watch.signal);
  const chunks = await api.addons.dump(addon, signal);
  const what = { what: 'dump of an add-on', type: 'application/octet-stream' };
  await download(request, Readable.from(chunks), { ...what, ended: watch.signal });
  return null;
}

async function counts(request: ApiRequest): Promise<Reply<Counts>> {
  return ok(await request.api.addons.count(ownAddon(request, 'deploy'), request.signal()));
}

/** Requires more than `view`, because statements hold data. */
async function connections(request: ApiRequest): Promise<Reply<ConnectionsResource>> {
  return ok(await request.api.addons.connections(ownAddon(request, 'operate'), request.signal()));
}

/** These statements have no values, so the right to the app's log is enough. */
async function showPostgres(request: ApiRequest): Promise<Reply<PostgresResource>> {
  return ok(await request.api.addons.inspect(ownAddon(request, 'view'), request.signal()));
}

async function outliers(request: ApiRequest): Promise<Reply<OutliersResource>> {
  return ok(await request.api.addons.outliers(ownAddon(request, 'view'), false, request.signal()));
}

async function resetOutliers(request: ApiRequest): Promise<Reply<OutliersResource>> {
  const left = await request.api.addons.outliers(ownAddon(request, 'operate'), true, request.signal());
  if (left.why_unavailable !== null) throw new PlatformError('invalid_params', left.why_unavailable);
  return ok(left);
}

async function kill(request: ApiRequest, ending: ConnectionEnding): Promise<Reply<EndedConnectionsResource>> {
  const { api } = request;
  const addon = ownAddon(request, 'operate');
  const pids = await api.addons.endConnections(addon, ending, api.closing);
  if (ending.pid === null || pids.length > 0) return ok({ pids });
  throw notFound(
    'connection',
    `"${addon.name}" has no connection with the pid ${ending.pid}`,
    'It may have closed. List the connections again',
  );
}

async function restore(request: ApiRequest, always: true | null): Promise<Reply<AddonResource & Warned>> {
  const { api } = request;
  const addon = ownAddon(request, 'operate');
  const { reset = null, trash } = parseParams(loadQuery, request.query());
  using watch = api.openStreams.watch(request.grant('operate', addon.app));
  const signal = request.signal(watch.signal);
  const tables = request.searchParams().getAll('table');
  if (tables.length > 0 && !hasDumpBackups(addon.service))
    throw new PlatformError('invalid_params', `Cannot restore single tables: "${addon.name}" has none`);
  const how = {
    isOwnDump: false,
    ...(tables.length > 0 ? { resets: false, tables } : { resets: always ?? reset }),
  };
  const load = (body: Readable): Promise<readonly string[]> =>
    withTrash(request, { addon, trash, signal }, (hooks) =>
      api.addons.restore(addon, untimed(request, body), signal, { ...how, ...hooks }),
    ).finally(() => body.destroy());
  const warnings = await withUpload(request, watch.signal, load, SILENCE_MS);
  return ok({ ...shown(request, addon), ...(warnings.length > 0 && { warnings }) });
}

/** The idle timeout runs only while the client is awaited, because the restore may take a long time. */
async function* untimed(
  { message }: ApiRequest,
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const chunk of chunks) {
    message.socket.setTimeout(0);
    yield chunk;
    message.socket.setTimeout(SILENCE_MS);
  }
  message.socket.setTimeout(0);
}

/** The add-on in the path. Throws unless it is provisioned and the caller has `permission` on the owning app. */
export function ownAddon(
  request: ApiRequest,
  permission: Permission,
  addon: Addon = seenAddon(request),
): Addon {
  mustBeAllowedAddon(request, permission, addon);
  const server = closedBy(request.view(), addon.id);
  if (server !== undefined)
    throw new PlatformError('conflict', `"${addon.name}" is closed until its recovery is finished`, {
      hint: `An admin can finish it with \`${recoverCommand(server.app, server.volume)}\``,
    });
  if (addon.state === 'provisioned') return addon;
  throw new PlatformError('conflict', `"${addon.name}" is ${addon.state}`, {
    hint: 'Try again when `addons:info` shows it provisioned',
  });
}
