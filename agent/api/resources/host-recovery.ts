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
import { presentOf } from './copies.ts';
import { serversOf } from './followers.ts';
import { mustNotBeCutOff, untilJudged } from './evidence.ts';
import type { Consent } from '../../../src/api/hosts/evidence.ts';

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
  const { notes, failures } = await recoverHost(
    silentVolumes(request.view(), presentOf(request), silentHost(request)),
    (owned) => promote(request, owned),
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

function silentHost(request: ApiRequest): PeerId {
  const host = peerNamed(request, request.param('peer'));
  mustBeSilent(request.view(), presentOf(request), host);
  return host;
}
