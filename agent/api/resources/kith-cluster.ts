import { hash } from 'node:crypto';
import { notFound, PlatformError } from '../../../src/errors.ts';
import { clusterResource } from '../../../src/api/hosts/cluster.ts';
import type { ClusterResource, InviteResource } from '../../../src/api/hosts/cluster.ts';
import { isoTime } from '../../../src/lib/text/iso-time.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { clusterEndpoints } from '../../../src/api/endpoints/kith-cluster.ts';
import { created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { spreadOf } from './inventory.ts';
import { FORMAT_WITH_SAFE_DEFAULTS } from '../../../src/ledger/format.ts';
import { lossesOf } from './live-copies.ts';
import { mustBeFreeOfKith } from '../../../src/network/local-names/agent-ports.ts';
import { doctorResource, type DoctorResource } from '../../../src/monitoring/problems/doctor.ts';
import { ownSight } from '../../../src/monitoring/problems/sight.ts';
import { programSight } from './program-sight.ts';
import { issuerOf } from '../sign-in/issuer-of.ts';
import { openSteps } from './upgrade-steps.ts';
import { mustKeepRules } from '../../../src/ledger/settings/must-keep-rules.ts';
import { lookAtSilentHosts } from './evidence.ts';
import { isRehearsal, REHEARSAL_HINT } from '../../../src/ledger/settings/standing.ts';
import { mustHaveFormat } from '../../../src/upgraded.ts';

export const clusterRoutes = [
  route(clusterEndpoints.info, show),
  route(clusterEndpoints.update, update),
  route(clusterEndpoints.ca, ca),
  route(clusterEndpoints.invite, invite),
  route(clusterEndpoints.join, join),
  route(clusterEndpoints.doctor, doctor),
  route(clusterEndpoints.losses, (request) => ok(lossesOf(request))),
];

function show({ api: { localPeer, config } }: ApiRequest): Reply<ClusterResource> {
  const cluster = clusterResource(localPeer.view(), localPeer.self, localPeer.run);
  return ok({
    ...cluster,
    ...(cluster.ca_cert !== null && { ca_fingerprint: fingerprintOf(cluster.ca_cert) }),
    ...(config?.home != null && { home: config.home }),
    ...(config?.isApiPublic === false && { public_api: false }),
  });
}

async function update(
  request: ApiRequest,
  {
    settings,
    safeguards,
    rehearsal,
    delete_old_backups: deletes,
    web_ports: ports,
    log_retention_hours: hours,
  }: BodyOf<typeof clusterEndpoints.update>,
): Promise<Reply<ClusterResource>> {
  mustKeepRules(safeguards);
  if (ports != null) mustBeFreeOfKith(ports, request.peers());
  if (deletes === false)
    mustHaveFormat(request.view(), FORMAT_WITH_SAFE_DEFAULTS, 'set delete-old-backups=off');
  if (deletes === true && (rehearsal ?? isRehearsal(request.view())))
    throw new PlatformError(
      'conflict',
      'Cannot delete old backups: a rehearsal changes nothing in its targets',
      { hint: REHEARSAL_HINT },
    );
  // The ports come first, because only they can be refused.
  if (ports !== undefined) await request.command({ type: 'web.ports', ports });
  if (hours !== undefined) await request.command({ type: 'logs.retention', hours });
  await request.command({ type: 'settings.set', changes: { ...safeguards, ...settings } });
  if (rehearsal !== undefined)
    await request.command({ type: 'cluster.standing', standing: rehearsal ? 'rehearsal' : 'real' });
  if (deletes !== undefined) await request.command({ type: 'backup.spare', isOn: !deletes });
  return show(request);
}

/** As `X509Certificate` shows it. Clients poll this endpoint, so the certificate is not parsed. */
function fingerprintOf(pem: string): string {
  const der = Buffer.from(pem.replaceAll(/-----[A-Z ]+-----/g, ''), 'base64');
  return hash('sha256', der)
    .toUpperCase()
    .replaceAll(/..(?!$)/g, '$&:');
}

function ca({ api, response }: ApiRequest): null {
  const pem = api.localPeer.view().ca?.cert;
  if (pem === undefined) {
    throw notFound('ca', "This host has not received the cluster's CA yet", 'Try again in a moment');
  }
  response.writeHead(200, { 'Content-Type': 'application/x-pem-file', 'Cache-Control': 'no-cache' });
  response.end(pem.endsWith('\n') ? pem : `${pem}\n`);
  return null;
}

async function invite(
  request: ApiRequest,
  { ttl_seconds }: BodyOf<typeof clusterEndpoints.invite>,
): Promise<Reply<InviteResource>> {
  const ttlMs = ttl_seconds * 1_000;
  const token = await request.api.localPeer.invite(request.context, ttlMs, issuerOf(request).pass);
  return created({ token, expires_at: isoTime(Date.now() + ttlMs) });
}

async function join(
  request: ApiRequest,
  { token }: BodyOf<typeof clusterEndpoints.join>,
): Promise<Reply<ClusterResource>> {
  const { localPeer, siteLinks } = request.api;
  const { takesFreshKeys } = await localPeer.join(token, {
    hasLogin: request.caller.token !== null,
    isConnected: (site) => siteLinks.contact(site).isConnected,
  });
  const cluster = clusterResource(localPeer.view(), localPeer.self, localPeer.run);
  return ok({ ...cluster, ...(takesFreshKeys && { fresh_keys: true }) });
}

async function doctor(request: ApiRequest): Promise<Reply<DoctorResource>> {
  const { api } = request;
  const [examinations, errorRates, networks, spread, steps, looks, ages] = await Promise.all([
    api.localPeer.examine(),
    api.metrics.errorRates(),
    api.targetLookups.networks(api.localPeer.view()),
    spreadOf(request),
    openSteps(request),
    lookAtSilentHosts(request),
    api.appAges?.fresh(),
    // A look may wake a backup disk, which an open dashboard must not do.
    request.query()['polled'] === 'true' ? null : api.backups.lookForMissing(),
  ]);
  const showsRecipients = request.caller.role === 'admin' && request.caller.scopes.includes('global');
  const sight = {
    ...ownSight(api, errorRates, Date.now()),
    programs: programSight(api),
    looks,
    ages,
    showsRecipients,
  };
  return ok(doctorResource(sight, examinations, networks, spread, steps.upgrade_steps));
}
