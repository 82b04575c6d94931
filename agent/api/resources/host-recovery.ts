import type {
  HostRecoveryPreviewResource,
  HostRecoveryResource,
  RecoveryResource,
} from '../../../src/api/data/backup.ts';
import { backupEndpoints } from '../../../src/api/endpoints/backups.ts';
import { recoverHost } from '../../../src/api/hosts/recover-host.ts';
import { promotionWarnings } from '../../../src/api/servers/describe-server.ts';
import {
  mustBeSilent,
  noLiveCopy,
  silentVolumes,
  takeoverWarnings,
} from '../../../src/data/backups/host-recovery.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { OwnedVolume } from '../../../src/ledger/volumes/tied-volumes.ts';
import { type ApiRequest, ok } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { peerNamed } from './backup-schedules.ts';
import { presentOf } from './read-access.ts';
import { serversOf } from './followers.ts';
import { mustNotBeCutOff, untilJudged } from './evidence.ts';
import type { Consent } from '../../../src/api/hosts/evidence.ts';
import { overruledHost, planSwitch } from '../../../src/api/servers/plan-switch.ts';
import type { ServerStatus } from '../../../src/api/servers/status-types.ts';
import { serverCommand } from '../../../src/api/servers/engines.ts';
import { settledStatus } from '../../data/lib/settled-status.ts';
import { inView } from './in-view.ts';

const SERVER_START_MS = 90_000;

export const hostRecoveryRoutes = [
  route(backupEndpoints.previewHostRecovery, preview),
  route(backupEndpoints.recoverHost, recover),
];

function preview(request: ApiRequest): Reply<HostRecoveryPreviewResource> {
  const [view, present, servers] = [request.view(), presentOf(request), serversOf(request)];
  const warnings = silentVolumes(view, present, silentHost(request)).flatMap((owned) => {
    const status = servers.find(({ volume }) => volume.id === owned.volume.id)?.status;
    const promoted = status?.follower?.in_sync === true ? promotionWarnings(owned.app.name, [status]) : [];
    return promoted.length > 0 ? promoted : takeoverWarnings(view, present, owned);
  });
  return ok({ warnings });
}

async function recover(request: ApiRequest, consent: Consent): Promise<Reply<HostRecoveryResource>> {
  const host = peerNamed(request, request.param('peer'));
  await untilJudged(request, (peer) => peer === host);
  await mustNotBeCutOff(request, { tag: 'takeover', host }, consent);
  const resumed = await request.api.localPeer.oldHosts.overrule(silentHost(request));
  // A server that the dead host had stopped is only just starting.
  const waiting: readonly OwnedVolume[] = serversOf(request).filter(
    ({ status }) =>
      status.follower?.peer.id === host &&
      overruledHost(status)?.id === host &&
      (resumed.length > 0 || status.primary.state === 'idle'),
  );
  const { notes, failures } = await recoverHost(
    [...silentVolumes(request.view(), presentOf(request), silentHost(request)), ...waiting],
    (owned) => (waiting.includes(owned) ? openPrimary(request, owned) : promote(request, owned)),
    (error) => error instanceof PlatformError,
  );
  return ok({
    // Tied volumes report each other.
    notes: [...new Set([...resumed, ...notes])],
    failures: failures.map(({ volume: { app, volume }, error }) => ({
      app: app.name,
      volume: volume.name,
      message: error.message,
      hint: error.hint ?? `See \`kith volumes:info ${volume.name} -a ${app.name}\``,
    })),
  });
}

async function promote(request: ApiRequest, owned: OwnedVolume): Promise<RecoveryResource> {
  // The host may have returned since the previous volume.
  const host = silentHost(request);
  const notes = await request.api.backups.promote({ app: owned.app.id, volume: owned.volume.id }, host);
  if (notes === null) throw noLiveCopy(request.view(), presentOf(request), owned);
  return { notes };
}

/** A primary that has restarted waits to hear that its follower was not promoted meanwhile. */
async function openPrimary(request: ApiRequest, { app, volume }: OwnedVolume): Promise<RecoveryResource> {
  const look = (): ServerStatus => {
    const status = serversOf(request).find((each) => each.volume.id === volume.id)?.status;
    if (status === undefined)
      throw new PlatformError('conflict', `"${app.name}" is no longer a database server`);
    return status;
  };
  await inView(request, SERVER_START_MS, () => planSwitch(look(), look().primary.peer).tag !== 'refuse');
  const status = await settledStatus(request.api, look);
  const plan = planSwitch(status, status.primary.peer);
  if (plan.tag === 'refuse') throw new PlatformError('conflict', plan.message, { hint: plan.hint });
  if (plan.tag !== 'force') return { notes: [] };
  if (status.primary.doubt === 'behind')
    throw new PlatformError('conflict', plan.warning, {
      hint: `To use it anyway, run \`${serverCommand(status, 'switch')}\``,
    });
  // The host may have returned during the wait.
  silentHost(request);
  await request.api.replicas.force({ app: app.id, volume: volume.id }, plan.to.id as PeerId);
  return { notes: [`"${app.name}" goes on without its follower. ${plan.warning}`] };
}

function silentHost(request: ApiRequest): PeerId {
  const host = peerNamed(request, request.param('peer'));
  mustBeSilent(request.view(), presentOf(request), host);
  return host;
}
