import { ENGINES, replicates } from '../../../lib/databases/engines.ts';
import { peerRef } from '../../../api/peer-names.ts';
import { mayReturnUnaided, planSwitch } from '../../../api/servers/plan-switch.ts';
import { isScaledToZero } from '../../../api/servers/server-status.ts';
import type { CopyStatus } from '../../../api/servers/status-types.ts';
import type { WatchedServer } from '../../../api/servers/watched-servers.ts';
import { hostCount } from '../../../api/survival/live-copy.ts';
import type { ScriptsVerdict } from '../../../data/databases/setup/judge-scripts.ts';
import type { PeerStatus } from '../../../interfaces/local-peer.ts';
import type { App } from '../../../ledger/apps/app-types.ts';
import type { View } from '../../../ledger/view.ts';
import type { Roles } from '../../../ledger/volumes/roles-types.ts';
import type { NamedServer, WayOut } from '../kinds/databases.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';
import { liveFacts, stillRuns, type OwnSight } from '../sight.ts';
import { writerOf } from '../../../ledger/volumes/holders.ts';
import { addonsOn } from '../../../data/databases/redis/extra-servers.ts';
import { dynosByApp } from '../../../lib/reports/dynos-by-app.ts';
import { sharingAddons } from '../../../data/databases/redis/sharing-addons.ts';
import type { ServerScripts } from '../../../interfaces/servers.ts';

/** Reports database servers that are down, or would not survive the loss of a host. */
export function serverProblems(
  view: View,
  peers: readonly PeerStatus[],
  servers: readonly WatchedServer[],
  scripts?: Pick<ServerScripts, 'known'>,
  looks?: OwnSight['looks'],
): readonly Problem[] {
  return servers.flatMap((server) => [
    ...flawsOf(server),
    ...leftoversOf(view, server, scripts?.known(server) ?? null),
    ...outageOf(view, server, peers, looks),
    ...gapsOf(server, hostCount(view) <= 1),
    ...stallsOf(view, server, peers),
  ]);
}

/** The latest change of primary, unless it was planned. */
export function* promotedServers(view: View, app: App): Generator<Problem> {
  for (const { roles, replication } of app.volumes.values()) {
    if (replication === undefined || (roles?.cause !== 'failover' && roles?.cause !== 'forced')) continue;
    yield problem('database_promoted', {
      ...ENGINES[replication.engine],
      app: app.name,
      host: peerRef(view, roles.primary.peer).name,
      id: promotionId(roles),
      isForced: roles.cause === 'forced',
    });
  }
}

export function promotionId({ founder, term, epoch }: Roles): string {
  return `${founder}/${term}/${epoch}`;
}

function* flawsOf(server: WatchedServer): Generator<Problem> {
  const { primary, follower, epoch } = server.status;
  if (primary.fault === 'damaged') {
    const isWhole = follower !== null && follower.state !== 'empty' && follower.fault !== 'damaged';
    const whole = isWhole ? { host: follower.peer.name, isInSync: follower.in_sync } : null;
    const copy = `${server.volume.place.copy}/${epoch}`;
    yield problem('database_damaged', { ...named(server), copy, why: primary.problem, whole });
  }
}

/** Old scripts and shared Redis servers, unless an admin has declined to mend them. */
function* leftoversOf(view: View, server: WatchedServer, scripts: ScriptsVerdict | null): Generator<Problem> {
  const flaw = scripts?.tag === 'other' ? scripts.flaw : null;
  const isOffered = (kind: string): boolean =>
    view.steps?.get(`${kind}:${server.app.name}`)?.tag !== 'declined';
  if (flaw === 'no-tls' && isOffered('server-scripts')) yield problem('database_scripts_old', named(server));
  // A refusal does not silence this one, because it loses data.
  if (flaw === 'drops-transactions') yield problem('database_scripts_unsafe', named(server));
  const addons = sharingAddons(view, server).map(({ id }) => id);
  if (addons.length > 0 && isOffered('separate-redis'))
    yield problem('redis_shared', { app: server.app.name, addons });
}

/** A restart, a switch or a deliberate stop is not an error, because scripts rely on the exit status of `doctor`. */
function* outageOf(
  view: View,
  server: WatchedServer,
  peers: readonly PeerStatus[],
  looks: OwnSight['looks'],
): Generator<Problem> {
  const { app, volume, status, users } = server;
  const { primary, follower } = status;
  const isStopped = isScaledToZero(server);
  if (status.accepts_writes || (isStopped && users.length === 0)) return;
  const verdict = peers.find(({ peer }) => peer === primary.peer.id)?.verdict ?? 'gone';
  const isStuck = follower === null ? verdict === 'down' || verdict === 'gone' : !mayReturnUnaided(status);
  const isBroken = primary.problem !== null && primary.fault !== 'too_many_clients';
  yield problem('database_down', {
    ...named(server),
    volume: volume.name,
    why: status.why_down,
    users: users.map(({ name }) => name),
    fault: primary.fault ?? '',
    halt: isStopped ? 'scaled' : haltOf(primary),
    wayOut: isStopped ? { tag: 'scale' } : wayOutOf(server),
    rejectsWrites: status.rejects_writes === true,
    needsHelp: !isStopped && (isStuck || isBroken),
    isCopied: (volume.hold !== null || !volume.ready) && primary.state !== 'unreachable',
    isFirstStart: isFirstStart(view, server, peers),
    isUnwatched: stillRuns(looks, writerOf(volume), app.id),
    isMuted: app.maintenance,
  });
}

/** A server that has no dyno yet may be about to start. */
function haltOf({ state, problem: why }: CopyStatus): 'unreachable' | 'stopped' | undefined {
  return state === 'unreachable' || (state === 'stopped' && why !== null) ? state : undefined;
}

/** A new server first creates its files, which is slow on a busy host. No app has a database on it yet. */
function isFirstStart(view: View, { app, engine }: WatchedServer, peers: readonly PeerStatus[]): boolean {
  const dynos = liveFacts(peers).flatMap((facts) => dynosByApp(facts).get(app.id) ?? []);
  return (
    dynos.some(({ phase, crashes }) => (phase === 'fetching' || phase === 'starting') && crashes === 0) &&
    addonsOn(view, ENGINES[engine].provider, app.id).every(({ state }) => state === 'provisioning')
  );
}

function wayOutOf({ status }: WatchedServer): WayOut {
  const plan = planSwitch(status, null);
  if (plan.tag === 'force') return { tag: 'force', to: plan.to.name, mayReturn: mayReturnUnaided(status) };
  return { tag: status.primary.state === 'unreachable' ? 'recover' : 'wait' };
}

/** What keeps the server from surviving the loss of its host. */
function* gapsOf(server: WatchedServer, isAlone: boolean): Generator<Problem> {
  const { volume, status } = server;
  const { primary, follower, witness, survives, follows, reason: why } = status;
  const isDown = !status.accepts_writes;
  // A live copy has its own problems.
  if (!replicates(server.engine)) return;
  if (volume.replication?.isOn === false || (isDown && follower?.in_sync === true)) return;
  const given = { ...named(server), why, isDown, isAlone, hosts: follower ? [follower.peer.name] : [] };
  if (follower === null)
    yield problem('database_no_follower', { ...given, follows, hasRoles: volume.roles !== undefined });
  else if (survives === 'no') yield problem('database_follower_behind', given);
  else if (!isDown && !isAlone) {
    for (const copy of primary.fault === 'damaged' ? [follower] : [primary, follower])
      if (copy.problem !== null)
        yield problem('database_problem', { ...named(server), host: copy.peer.name, why: copy.problem });
    if (survives !== 'automatic')
      yield problem('database_no_witness', { ...given, hosts: witness ? [witness.peer.name] : [] });
  }
}

function* stallsOf(view: View, server: WatchedServer, peers: readonly PeerStatus[]): Generator<Problem> {
  const { primary, follower } = server.status;
  const dynos = liveFacts(peers.filter(({ peer }) => peer === primary.peer.id)).flatMap(
    (facts) => dynosByApp(facts).get(server.app.id) ?? [],
  );
  const [slow] = dynos.flatMap(({ replica }) => replica?.slowFollower ?? []);
  const host = peers.find(({ peer }) => peer === slow?.peer)?.peer;
  if (slow === undefined || host === undefined || follower === null) return;
  yield problem('database_follower_slow', {
    ...named(server),
    host: peerRef(view, host).name,
    stalls: slow.stalls,
    movedTo: follower.peer.id === host ? null : follower.peer.name,
  });
}

function named({ app, engine, status }: WatchedServer): NamedServer {
  return {
    ...ENGINES[engine],
    app: app.name,
    id: app.id,
    host: status.primary.peer.name,
    ...(status.extra && { provider: app.name, flag: ` -a ${app.name}` }),
  };
}
