import { replicates } from '../../../src/lib/databases/engines.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { followerEndpoints } from '../../../src/api/endpoints/followers.ts';
import { peerRef } from '../../../src/api/peer-names.ts';
import { serverKey, serverCommand } from '../../../src/api/servers/engines.ts';
import { isOpen, overruledHost, planSwitch } from '../../../src/api/servers/plan-switch.ts';
import { concerns, watchedServers, type WatchedServer } from '../../../src/api/servers/watched-servers.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import { settledStatus } from '../../data/lib/settled-status.ts';
import { ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { seenAddon } from './addons.ts';
import { peerNamed } from './backup-schedules.ts';
import { whyNotOn } from '../../../src/data/databases/follower-hosts.ts';
import { writerOf } from '../../../src/ledger/volumes/holders.ts';
import type { ServerStatus } from '../../../src/api/servers/status-types.ts';
import { extraServerOf } from '../../../src/data/databases/redis/extra-servers.ts';
import { choiceRecord } from '../../../src/data/volumes/plan-returns.ts';
import { mustNotBeCutOff } from './evidence.ts';
import { untilProbed } from '../../lib/waiting/until-probed.ts';
import type { Engine } from '../../../src/ledger/volumes/roles-types.ts';

export const followerRoutes = [
  route(followerEndpoints.status, (request) => ok(mustServer(request).status)),
  route(followerEndpoints.ofAddon, ofAddon),
  route(followerEndpoints.ofApp, ofApp),
  route(followerEndpoints.follow, follow),
  route(followerEndpoints.switch, switchPrimary),
];

export function serversOf({ api: { localPeer, addons } }: ApiRequest): readonly WatchedServer[] {
  return watchedServers(localPeer.view(), localPeer.peers(), addons);
}

function ofAddon(request: ApiRequest): Reply<ServerStatus> {
  const { id, service } = seenAddon(request);
  const own = extraServerOf(request.view(), id);
  const server = serversOf(request).find(({ app }) => app.id === own?.id) ?? mustServer(request, service);
  return ok(server.status);
}

function ofApp(request: ApiRequest): Reply<readonly ServerStatus[]> {
  const { id } = request.app();
  return ok(serversOf(request).flatMap((server) => (concerns(server, id) ? server.status : [])));
}

async function follow(
  request: ApiRequest,
  body: BodyOf<typeof followerEndpoints.follow>,
): Promise<Reply<ServerStatus>> {
  const { api, context } = request;
  const server = mustServer(request);
  const { app, volume, status } = server;
  const engine = mustReplicate(server, 'volumes:replicate');
  const peer = body.peer == null ? null : peerNamed(request, body.peer);
  // The follower of a server that is down may be the only copy left.
  if (!isOpen(status) && (body.enabled || status.follower !== null)) {
    throw new PlatformError(
      'conflict',
      `Cannot change the follower while "${app.name}" is down. ${status.why_down}`,
      {
        hint: 'See `kith doctor`',
      },
    );
  }
  if (peer === status.primary.peer.id) {
    throw new PlatformError(
      'invalid_params',
      `"${status.primary.peer.name}" has the primary of "${app.name}"`,
      {
        hint: `Choose another host, or swap the roles with \`${serverCommand(status, 'switch')}\``,
      },
    );
  }
  if (body.enabled && (peer !== null || status.needs_update)) mustSuit(request, server, peer);
  if (body.enabled && status.needs_update) await api.servers.update(app.id, context.user, api.closing);
  const wish = { engine, isOn: body.enabled, peer };
  await api.replicas.replicate({ app: app.id, volume: volume.id }, wish, context);
  return ok(mustServer(request).status);
}

async function switchPrimary(
  request: ApiRequest,
  { peer, force = false, ...consent }: BodyOf<typeof followerEndpoints.switch>,
): Promise<Reply<ServerStatus>> {
  const { api } = request;
  mustReplicate(mustServer(request), 'volumes:move');
  if (peer != null) await untilProbed(api, peerNamed(request, peer));
  const { app, volume, status } = mustServer(request);
  // The host is chosen before the wait, so that a failover in the meantime is not reversed.
  const first = planSwitch(status, peer == null ? null : peerRef(request.view(), peerNamed(request, peer)));
  if (first.tag === 'force') {
    const silent = overruledHost(await settledStatus(api, () => mustServer(request).status));
    if (force && silent !== null)
      await mustNotBeCutOff(request, { tag: 'takeover', host: silent.id as PeerId }, consent);
  }
  const plan = first.tag === 'force' ? planSwitch(mustServer(request).status, first.to) : first;
  if (plan.tag === 'refuse') throw new PlatformError('conflict', plan.message, { hint: plan.hint });
  if (plan.tag === 'force' && !force) {
    throw new PlatformError(
      'conflict',
      `"${app.name}" is down, so a switch may lose writes. ${plan.warning}`,
      {
        hint: `To accept that, run \`${serverCommand(status, 'switch')} --peer ${plan.to.name}\``,
      },
    );
  }
  const to = plan.to.id as PeerId;
  const ref = { app: app.id, volume: volume.id };
  if (plan.tag === 'force') await api.replicas.force(ref, to);
  if (plan.tag === 'switch') {
    mustSuit(request, mustServer(request), to);
    await api.replicas.switchTo(ref, to);
  }
  // Going on without a lost primary does not say where the server belongs.
  const record = first.tag === 'force' ? null : choiceRecord(mustServer(request), to);
  if (record !== null) await request.command(record);
  return ok(mustServer(request).status);
}

/**
 * Fails before anything is restarted or copied.
 * @param asked null accepts any host
 */
function mustSuit({ api: { localPeer } }: ApiRequest, server: WatchedServer, asked: PeerId | null): void {
  const peers = localPeer.peers();
  const reasons = peers
    .filter(({ peer }) => peer !== writerOf(server.volume) && peer === (asked ?? peer))
    .map(({ peer }) => whyNotOn(localPeer.view(), peers, server, peer));
  if (reasons.includes(null)) return;
  const why = [...new Set(reasons)].join(', ') || 'the cluster has only one host';
  throw new PlatformError('conflict', `Cannot run "${server.app.name}" on another host, because ${why}`, {
    hint: 'Nothing was changed. See `kith peers`',
  });
}

function mustReplicate({ engine, app, volume }: WatchedServer, instead: string): Engine {
  if (replicates(engine)) return engine;
  throw new PlatformError(
    'invalid_params',
    `"${app.name}" has a live copy of its volume instead of a follower`,
    {
      hint: `Use \`kith ${instead} ${volume.name} --peer HOST -a ${app.name}\``,
    },
  );
}

function mustServer(request: ApiRequest, provider: string = request.param('provider')): WatchedServer {
  const server = serversOf(request).find(({ status }) => serverKey(status) === provider);
  if (server !== undefined) return server;
  throw notFound('server', `Kith does not run a server for "${provider}".`, 'See `kith providers`');
}
