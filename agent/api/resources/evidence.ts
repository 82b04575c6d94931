import { z } from 'zod';
import { mustFindVolume } from '../../../src/api/data/volume.ts';
import { peerEndpoints } from '../../../src/api/endpoints/kith-peers.ts';
import { volumeEndpoints } from '../../../src/api/endpoints/volumes.ts';
import {
  type Consent,
  type EvidenceResource,
  HOST_STEPS,
  VOLUME_STEPS,
} from '../../../src/api/hosts/evidence.ts';
import { keptWarnings } from '../../../src/api/hosts/kept-warnings.ts';
import { parseParams } from '../../../src/api/parse-params.ts';
import { backupWarnings } from '../../../src/data/backups/backup-warnings.ts';
import {
  type Overruling,
  runningAlone,
  takeoverEvidence,
} from '../../../src/data/backups/takeover-evidence.ts';
import { PlatformError } from '../../../src/errors.ts';
import { writerOf } from '../../../src/ledger/volumes/holders.ts';
import { hostCount } from '../../../src/api/survival/live-copy.ts';
import { isReachable } from '../../../src/data/backups/plan-recovery.ts';
import { type ApiRequest, ok } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { peerNamed } from './backup-schedules.ts';
import { presentOf } from './read-access.ts';
import { inView } from './in-view.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { SignsOfLife } from '../../../src/interfaces/old-hosts.ts';

/** Within this time, a host that has missed a probe answers again or counts as down. */
const VERDICT_MS = 30_000;

export const evidenceRoutes = [
  route(peerEndpoints.evidence, ofHost),
  route(volumeEndpoints.evidence, ofVolume),
];

/** Every request that overrules a host begins with this. It fails on a host that is probably cut off. */
export async function mustNotBeCutOff(
  request: ApiRequest,
  step: Overruling,
  consent: Consent,
): Promise<void> {
  const view = request.view();
  if (consent.without_majority === true || hostCount(view) < 3) return;
  const refusalNow = (): PlatformError | null =>
    takeoverEvidence(request.view(), request.api.localPeer.peers(), step).refusal;
  // A host that loses its link misses the others one by one, so at first it still counts a majority.
  await untilJudged(request, (peer) => peer === step.host || refusalNow() !== null);
  const refusal = refusalNow();
  if (refusal !== null) throw refusal;
}

/** Waits until each host that matters either answers or counts as down. */
export async function untilJudged(request: ApiRequest, matters: (peer: PeerId) => boolean): Promise<void> {
  const { localPeer, closing } = request.api;
  await inView(request, VERDICT_MS, () =>
    localPeer
      .peers()
      .every(
        ({ peer, verdict, isStalled }) => (verdict !== 'unreachable' && isStalled !== true) || !matters(peer),
      ),
  );
  closing.throwIfAborted();
  if (request.response.destroyed) throw new PlatformError('conflict', 'The command was cancelled');
}

export async function lookAtSilentHosts({
  api: { localPeer },
}: ApiRequest): Promise<ReadonlyMap<PeerId, SignsOfLife>> {
  const silent = localPeer.peers().filter(({ verdict }) => verdict === 'down' || verdict === 'gone');
  return new Map(
    await Promise.all(silent.map(async ({ peer }) => [peer, await localPeer.oldHosts.look(peer)] as const)),
  );
}

async function ofHost(request: ApiRequest): Promise<Reply<EvidenceResource>> {
  const { step } = parseParams(z.object({ step: z.enum(HOST_STEPS).default('takeover') }), request.query());
  const host = peerNamed(request, request.param('peer'));
  const found = await gather(request, step === 'drain' ? null : { tag: step, host });
  if (step === 'takeover') return ok(found);
  const kept = await request.api.keptData.list({ all: false }, host);
  const view = request.view();
  const warnings = [
    ...found.warnings,
    ...keptWarnings(view, host, kept.silent.length > 0 ? null : kept.copies),
    ...backupWarnings(view, presentOf(request), host, step),
  ];
  return ok({ ...found, warnings });
}

async function ofVolume(request: ApiRequest): Promise<Reply<EvidenceResource>> {
  const { step } = parseParams(z.object({ step: z.enum(VOLUME_STEPS).default('takeover') }), request.query());
  const volume = mustFindVolume(request.app(), request.param('volume'));
  return ok(
    await gather(
      request,
      step === 'alone' ? runningAlone(request.peers(), volume) : { tag: step, host: writerOf(volume) },
    ),
  );
}

async function gather(request: ApiRequest, step: Overruling | null): Promise<EvidenceResource> {
  if (step === null || isReachable(presentOf(request), step.host))
    return { warnings: [], needs_force: false };
  const { localPeer } = request.api;
  const look = await localPeer.oldHosts.look(step.host);
  const apps = request.visibleApps().flatMap(({ id }) => (look.apps.includes(id) ? id : []));
  const { warnings, refusal } = takeoverEvidence(request.view(), localPeer.peers(), step, { ...look, apps });
  return { warnings, needs_force: refusal !== null, ...(look.isOn && { is_on: true as const }) };
}
