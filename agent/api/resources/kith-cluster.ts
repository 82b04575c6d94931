import { PlatformError } from '../../../src/errors.ts';
import { liveApps } from '../../../src/api/app.ts';
import { clusterResource } from '../../../src/api/hosts/cluster.ts';
import type { ClusterResource, InviteResource } from '../../../src/api/hosts/cluster.ts';
import { withTwins } from '../../../src/api/doctor/doctor-members.ts';
import { doctorResource } from '../../../src/api/doctor/doctor.ts';
import type { DoctorResource } from '../../../src/api/doctor/doctor.ts';
import { isoTime } from '../../../src/api/time.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { clusterEndpoints } from '../../../src/api/endpoints/kith-cluster.ts';
import { jobProblems } from '../../../src/jobs/job-problems.ts';
import { mustHaveUpgraded } from '../../../src/upgraded.ts';
import { created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import {
  FORMAT_WITH_CHECKED_JOINS,
  FORMAT_WITH_OUTCOMES,
  FORMAT_WITH_SAFEGUARDS,
  FORMAT_WITH_VERIFIED_COPIES,
  FORMAT_WITH_WAYS_IN,
} from '../../../src/ledger/format.ts';
import { reservedNameProblems } from '../../../src/api/doctor/doctor-names.ts';
import { unexaminedProblems } from '../../../src/api/doctor/doctor-hosts.ts';
import { differingWebPorts } from '../../../src/api/doctor/doctor-web-ports.ts';
import { mustBeFreeOfKith } from '../../../src/local-names/web-port-problems.ts';
import { routingProblems } from '../../../src/api/routing/doctor-routing.ts';
import { serverProblems } from '../../../src/api/servers/doctor-servers.ts';
import { watchedServers } from '../../../src/api/servers/watched-servers.ts';
import { copyProblems } from '../../../src/api/survival/doctor-copies.ts';
import { hostLosses } from '../../../src/api/survival/host-losses.ts';
import { lossesOf } from './live-copies.ts';
import { missingSteps } from '../../../src/api/hosts/missing-steps.ts';
import { damageProblems } from '../../../src/api/survival/doctor-damage.ts';

export const clusterRoutes = [
  route(clusterEndpoints.info, show),
  route(clusterEndpoints.update, update),
  route(clusterEndpoints.ca, ca),
  route(clusterEndpoints.invite, invite),
  route(clusterEndpoints.join, join),
  route(clusterEndpoints.doctor, doctor),
  route(clusterEndpoints.losses, (request) => ok(lossesOf(request))),
];

function show({ api: { localPeer } }: ApiRequest): Reply<ClusterResource> {
  return ok(clusterResource(localPeer.view(), localPeer.self, localPeer.run));
}

async function update(
  request: ApiRequest,
  { safeguards, rehearsal, web_ports: ports }: BodyOf<typeof clusterEndpoints.update>,
): Promise<Reply<ClusterResource>> {
  const peers = request.api.localPeer.peers();
  if (Object.values(safeguards).includes(true)) mustHaveUpgraded(peers, FORMAT_WITH_SAFEGUARDS, 'safeguards');
  if (safeguards['local-names'] === true) mustHaveUpgraded(peers, FORMAT_WITH_WAYS_IN, 'local names');
  if (ports != null) {
    mustHaveUpgraded(peers, FORMAT_WITH_WAYS_IN, "the cluster's ports for apps");
    mustBeFreeOfKith(ports, request.api.localPeer.peers());
  }
  if (safeguards['private-names'] === true) mustHaveUpgraded(peers, FORMAT_WITH_WAYS_IN, 'private names');
  if (safeguards['wait-for-tunnels'] === true)
    mustHaveUpgraded(peers, FORMAT_WITH_OUTCOMES, 'the wait for tunnels');
  if (safeguards['strict-joins'] === true) mustHaveUpgraded(peers, FORMAT_WITH_CHECKED_JOINS, 'strict joins');
  if (rehearsal === true) mustHaveUpgraded(peers, FORMAT_WITH_VERIFIED_COPIES, 'rehearsals');
  // The ports come first, because only they can be refused.
  if (ports !== undefined) await request.command({ type: 'web.ports', ports });
  await request.command({ type: 'safeguard.set', changes: safeguards });
  if (rehearsal !== undefined)
    await request.command({ type: 'cluster.standing', standing: rehearsal ? 'rehearsal' : 'real' });
  return show(request);
}

function ca({ api, response }: ApiRequest): null {
  const pem = api.localPeer.view().ca?.cert;
  if (pem === undefined) {
    throw new PlatformError('not_found', "This peer has not received the cluster's CA yet", {
      resource: 'ca',
      hint: 'Try again in a moment',
    });
  }
  response.writeHead(200, { 'Content-Type': 'application/x-pem-file', 'Cache-Control': 'no-cache' });
  response.end(pem.endsWith('\n') ? pem : `${pem}\n`);
  return null;
}

async function invite(
  request: ApiRequest,
  { ttl_seconds, allow_older }: BodyOf<typeof clusterEndpoints.invite>,
): Promise<Reply<InviteResource>> {
  const ttlMs = ttl_seconds * 1_000;
  const token = await request.api.localPeer.invite(request.context, ttlMs, allow_older);
  return created({ token, expires_at: isoTime(Date.now() + ttlMs) });
}

async function join(
  request: ApiRequest,
  { token }: BodyOf<typeof clusterEndpoints.join>,
): Promise<Reply<ClusterResource>> {
  await request.api.localPeer.join(token);
  return show(request);
}

async function doctor({
  api: { localPeer, addons, jobs, hostDomain, metrics },
}: ApiRequest): Promise<Reply<DoctorResource>> {
  const [examinations, failing] = await Promise.all([localPeer.examine(), metrics.problems()]);
  const servers = watchedServers(localPeer.view(), localPeer.peers(), addons);
  const losses = hostLosses(localPeer.view(), localPeer.peers(), servers, Date.now());
  const found = doctorResource(
    localPeer.view(),
    localPeer.peers(),
    localPeer.unplaced(),
    examinations,
    localPeer.self,
    Date.now(),
    [
      ...liveApps(localPeer.view()).flatMap((app) => jobProblems(app, jobs.runsOf)),
      ...failing,
      ...unexaminedProblems(localPeer.view(), localPeer.peers(), examinations),
      ...serverProblems(localPeer.view(), localPeer.peers(), servers),
      ...copyProblems(localPeer.view(), localPeer.peers(), servers, losses, Date.now()),
      ...damageProblems(localPeer.view(), localPeer.peers(), Date.now()),
      ...differingWebPorts(localPeer.view(), localPeer.peers()),
      ...reservedNameProblems(localPeer.view(), localPeer.peers(), hostDomain),
      ...routingProblems(localPeer.view(), localPeer.peers(), hostDomain),
    ],
  );
  const problems = found.problems.map(({ id, severity, message, hint, remedy }) => ({
    id,
    severity,
    message,
    hint,
    remedy,
  }));
  const missing = missingSteps(
    localPeer.view(),
    servers.map(({ app }) => app.id),
  );
  return ok(withTwins({ ...found, problems, losses, missing }, localPeer.twins()));
}
