import { replicates } from '../../../src/lib/databases/engines.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { volumeEndpoints } from '../../../src/api/endpoints/volumes.ts';
import { planWishes } from '../../../src/api/survival/plan-wishes.ts';
import {
  mustFindVolume,
  volumeResource,
  type ReplicatedResource,
  type VolumeResource,
} from '../../../src/api/data/volume.ts';
import { followCommand } from '../../../src/lib/databases/servers.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { OwnedVolume } from '../../../src/ledger/volumes/tied-volumes.ts';
import { ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { serversOf } from './followers.ts';
import { hostLosses } from '../../../src/api/survival/host-losses.ts';
import type { HostLoss } from '../../../src/api/survival/loss-types.ts';
import { peerNamed } from './backup-schedules.ts';
import { mustNotBeCutOff } from './evidence.ts';
import { runningAlone } from '../../../src/data/backups/takeover-evidence.ts';

export const liveCopyRoutes = [
  route(volumeEndpoints.replicate, replicate),
  route(volumeEndpoints.verify, verify),
  route(volumeEndpoints.settings, settings),
];

export function lossesOf(request: ApiRequest): readonly HostLoss[] {
  return hostLosses(request.view(), request.peers(), serversOf(request), Date.now());
}

/** Responds at once. A `GET` of the volume then shows the copy's progress. */
async function replicate(
  request: ApiRequest,
  { enabled, peer, failover, ...consent }: BodyOf<typeof volumeEndpoints.replicate>,
): Promise<Reply<ReplicatedResource>> {
  const alone =
    !enabled || failover === 'manual' ? runningAlone(request.peers(), mustFind(request).volume) : null;
  if (alone !== null) await mustNotBeCutOff(request, alone, consent);
  const [view, peers] = [request.view(), request.peers()];
  const owned = mustFind(request);
  if (owned.volume.mirror?.isOn !== true) mustNotBeServer(request, owned, enabled);
  const host = peer == null ? null : peerNamed(request, peer);
  const { wish, volumes } = planWishes(view, peers, owned, {
    isOn: enabled,
    peer: host,
    failover: failover ?? null,
  });
  // The policy's copy of another app's volume must not keep a user from turning this one off.
  const isLeft = ({ app, volume }: OwnedVolume): boolean =>
    !enabled && volume.mirror?.inherits === 'all' && !request.isAllowed('operate', app);
  const tied = volumes.filter((each) => each !== owned && !isLeft(each));
  for (const each of tied) {
    request.mustBeAllowed('operate', each.app);
    if (each.volume.mirror?.isOn !== true) mustNotBeServer(request, each, enabled);
  }
  for (const { app, volume } of [owned, ...tied])
    await request.command({ type: 'volume.mirror', app: app.id, volume: volume.id, wish });
  return ok({
    ...shown(request, owned),
    tied: tied.map((each) => shown(request, each)),
  } satisfies ReplicatedResource);
}

/** The verification is over once the copy's `verified_at` has reached `started_at`. Both have milliseconds. */
async function verify(request: ApiRequest): Promise<Reply<{ readonly started_at: string }>> {
  const { app, volume } = mustFind(request);
  const startedAt = await request.api.mirrors.verify({ app: app.id, volume: volume.id });
  return ok({ started_at: new Date(startedAt).toISOString() });
}

async function settings(
  request: ApiRequest,
  { warn }: BodyOf<typeof volumeEndpoints.settings>,
): Promise<Reply<VolumeResource>> {
  const owned = mustFind(request);
  await request.command({
    type: 'volume.silence',
    app: owned.app.id,
    volume: owned.volume.id,
    isSilenced: !warn,
  });
  return ok(shown(request, owned));
}

function mustNotBeServer(request: ApiRequest, { app, volume }: OwnedVolume, isOn: boolean): void {
  const engine =
    volume.replication?.engine ?? serversOf(request).find((server) => server.volume.id === volume.id)?.engine;
  if (engine === undefined || !replicates(engine)) return;
  throw new PlatformError(
    'conflict',
    `"${app.name}" is a database server, which uses a follower instead of a live copy`,
    {
      hint: `Run \`${followCommand(engine, app)}${isOn ? '' : ' --off'}\``,
    },
  );
}

function mustFind(request: ApiRequest): OwnedVolume {
  const app = request.app();
  return { app, volume: mustFindVolume(app, request.param('volume')) };
}

/** The volume as it is after the commands. */
function shown(request: ApiRequest, before: OwnedVolume): VolumeResource {
  const app = request.view().apps.get(before.app.id) ?? before.app;
  return volumeResource(request.view(), request.peers(), app, mustFindVolume(app, before.volume.id));
}
