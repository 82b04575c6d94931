import { replicates, type DatabaseEngine } from '../../lib/databases/engines.ts';
import { whyNoFollower } from '../../data/databases/follower-hosts.ts';
import type { DynoFact } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { View } from '../../ledger/view.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { dynosByApp } from '../../lib/reports/dynos-by-app.ts';
import { diskTrouble } from '../../lib/limits/disk-need.ts';
import { peerRef } from '../peer-names.ts';
import { isInSyncNow } from './describe-server.ts';
import type { CopyStatus, ServerStatus } from './status-types.ts';
import { takesOrders, isMarkedExtra } from '../../lib/databases/servers.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import { homeOf } from '../../ledger/volumes/home-of.ts';
import { hostCount, liveCopyOf } from '../survival/live-copy.ts';
import type { LiveCopyResource } from '../survival/live-copy-types.ts';
import { describeLiveCopy } from '../survival/describe-live-copy.ts';

export type Server = { readonly engine: DatabaseEngine; readonly app: App; readonly volume: Volume };

type Hosts = Pick<ServerStatus, 'primary' | 'follower' | 'witness'>;
type Survival = Pick<ServerStatus, 'survives' | 'reason'>;

const LOST_WRITES = 'has lost writes that were on its disk';
const HELD = { move: 'moved', backup: 'backed up', restore: 'restored' } as const;

/** Combines the recorded roles with what their hosts report. Commands, `doctor`, metrics and notifications all use it. */
export function serverStatus(view: View, peers: readonly PeerStatus[], server: Server): ServerStatus {
  const { app, engine, volume } = server;
  const { roles, replication } = volume;
  const dyno = dynoAt(reachable(peers, writerOf(volume)), server);
  const hosts: Hosts = {
    primary: copyAt(view, peers, server, writerOf(volume)),
    follower: roles?.follower
      ? {
          ...copyAt(view, peers, server, roles.follower.peer),
          in_sync: roles.isInSync,
          lag_bytes: dyno?.replica?.lagBytes ?? null,
        }
      : null,
    witness: roles?.witness ? hostAt(view, peers, roles.witness) : null,
  };
  const isOpen =
    dyno?.phase === 'up' && ((dyno.replica?.isOpen ?? roles === undefined) || awaitsFirstOrder(volume, dyno));
  const rejects = isOpen && hosts.primary.fault !== undefined && hosts.primary.fault !== 'damaged';
  const whyRejects = rejects
    ? withProblem(`Apps cannot write to it on "${hosts.primary.peer.name}"`, hosts.primary)
    : null;
  const follows = replication?.isOn === true;
  const obstacle = hosts.follower === null && follows ? whyNoFollower(view, peers, app, volume) : null;
  const copy = replicates(engine) ? undefined : liveCopyOf(view, peers, server);
  const survives = copy === undefined ? survival(hosts, obstacle) : survivalByCopy(copy);
  return {
    app: { id: app.id, name: app.name },
    engine,
    ...(isMarkedExtra(app) && { extra: true }),
    accepts_writes: isOpen && !rejects,
    ...(rejects && { rejects_writes: true }),
    why_down: isOpen ? whyRejects : whyDown(server, hosts),
    follows,
    needs_update: replicates(engine) && !takesOrders(currentSlug(app)),
    epoch: roles?.epoch ?? null,
    cause: roles?.cause ?? null,
    home: peerRef(view, homeOf(view, volume)),
    ...hosts,
    ...(copy !== undefined && { live_copy: copy }),
    ...(roles?.former && { former: hostAt(view, peers, roles.former.peer) }),
    ...(isOpen ? survives : unprotected('The server is down')),
    obstacle,
    ...(hostCount(view) === 1 && { only_host: true }),
  };
}

export function isScaledToZero({ app, volume: { mount } }: Server): boolean {
  return mount === null || (app.formation.get(mount.type)?.quantity ?? 0) === 0;
}

/** A server that ran alone keeps serving when its first follower is chosen, although its agent has not yet seen it lead. */
function awaitsFirstOrder({ roles }: Volume, { replica }: DynoFact): boolean {
  if (roles?.version !== 1) return false;
  return replica === undefined || (replica.state === 'unknown' && replica.problem === undefined);
}

/** Dynos keep serving while their agent restarts. */
function reachable(peers: readonly PeerStatus[], id: PeerId): PeerStatus | undefined {
  return peers.find(({ peer, verdict }) => peer === id && (verdict === 'alive' || verdict === 'restarting'));
}

function hostAt(view: View, peers: readonly PeerStatus[], id: PeerId): NonNullable<Hosts['witness']> {
  return { peer: peerRef(view, id), alive: reachable(peers, id)?.verdict === 'alive' };
}

function dynoAt(host: PeerStatus | undefined, { app, volume }: Server): DynoFact | undefined {
  if (host?.facts == null || host.facts.dynosLost === true) return undefined;
  const dynos = dynosByApp(host.facts)
    .get(app.id)
    ?.filter(({ type }) => type === volume.mount?.type);
  return dynos?.find(({ phase }) => phase === 'up') ?? dynos?.at(-1);
}

function copyAt(view: View, peers: readonly PeerStatus[], server: Server, id: PeerId): CopyStatus {
  const peer = peerRef(view, id);
  const host = reachable(peers, id);
  if (host === undefined) return { peer, state: 'unreachable', problem: null };
  const dyno = dynoAt(host, server);
  if (dyno === undefined) return { peer, state: 'stopped', problem: host.facts?.runtimeDown ?? null };
  if (dyno.phase === 'crashed')
    return { peer, state: 'stopped', problem: `Its dyno ${host.facts?.ends?.[dyno.slot] ?? 'crashed'}` };
  const isAlone = dyno.phase === 'up' && server.volume.roles === undefined;
  const state = dyno.replica?.state ?? (isAlone ? 'leading' : 'unknown');
  const trouble = diskTrouble(host.facts?.disk);
  if (trouble !== null) return { peer, state, problem: `Its disk ${trouble}`, fault: 'disk' };
  const { problem = null, fault } = dyno.replica ?? dyno.trouble ?? {};
  const doubt = dyno.replica?.doubt;
  const isDoubted = doubt !== undefined && state !== 'leading' && server.volume.roles?.isInSync === true;
  return { peer, state, problem, ...(fault !== undefined && { fault }), ...(isDoubted && { doubt }) };
}

function whyDown(server: Server, { primary, follower, witness }: Hosts): string {
  const { hold } = server.volume;
  const host = `"${primary.peer.name}"`;
  if (isScaledToZero(server)) return 'It is scaled to 0';
  if (primary.state === 'unreachable') {
    const lost = `Its host ${host} is not reachable`;
    if (!replicates(server.engine)) return lost;
    if (follower === null) return `${lost}, and it has no follower`;
    const other = `the follower on "${follower.peer.name}"`;
    if (follower.state === 'unreachable') return `${lost}, and neither is ${other}`;
    if (!follower.in_sync) return `${lost}, and ${other} was not in sync`;
    if (follower.doubt === 'behind') return `${lost}, and ${other} ${LOST_WRITES}`;
    if (witness === null) return `${lost}, and ${other} cannot take over without a witness`;
    if (!witness.alive) return `${lost}, and neither is the witness "${witness.peer.name}"`;
    if (follower.doubt === 'restarted' && follower.state !== 'empty')
      return `${lost}. Since ${other} has restarted and may lack writes, it waits a few minutes for ${host} before it takes over`;
    return withProblem(`${lost}, and ${other} has not taken over yet`, follower);
  }
  if (hold !== null) return `Its volume is being ${HELD[hold]}`;
  if (primary.doubt === 'behind') {
    const next = follower?.doubt === 'behind' ? 'and so has' : 'so it waits for';
    return `The primary on ${host} ${LOST_WRITES}, ${next} the follower on "${follower?.peer.name}"`;
  }
  if (primary.state === 'stopped') return withProblem(`It is not running on ${host}`, primary);
  if (primary.state === 'leading')
    return withProblem(`The primary on ${host} waits for its follower`, primary);
  if (follower?.state === 'unreachable' && follower.in_sync && witness?.alive !== true) {
    const voters = `"${follower.peer.name}"${witness === null ? '' : ` or "${witness.peer.name}"`}`;
    return `The primary on ${host} waits for ${voters} to confirm that the follower has not taken over`;
  }
  if (primary.doubt === 'restarted' && primary.state === 'idle' && follower !== null)
    return withProblem(
      `The primary on ${host} has restarted and may lack writes, so it waits a few minutes at most to compare its data with the follower on "${follower.peer.name}"`,
      primary,
    );
  return withProblem(`It is not ready on ${host}`, primary);
}

function survival({ follower, witness }: Hosts, obstacle: string | null): Survival {
  if (follower === null)
    return unprotected(`It has no follower${obstacle === null ? '' : `, because ${obstacle}`}`);
  const subject = `The follower on "${follower.peer.name}"`;
  if (follower.state === 'unreachable') return unprotected(`${subject} is not reachable`);
  if (!isInSyncNow(follower)) return unprotected(withProblem(`${subject} is not in sync`, follower));
  if (follower.fault === 'disk' || follower.fault === 'refuses')
    return unprotected(withProblem(`${subject} cannot write`, follower));
  if (witness === null) return { survives: 'manual', reason: 'There is no third host to act as witness' };
  if (!witness.alive)
    return { survives: 'manual', reason: `The witness "${witness.peer.name}" is not reachable` };
  return { survives: 'automatic', reason: null };
}

function survivalByCopy(copy: LiveCopyResource | null): Survival {
  if (copy === null) return unprotected('Its volume has no live copy');
  if (copy.fails_over) return { survives: 'automatic', reason: null };
  if (copy.state !== 'current' && copy.state !== 'stale')
    return unprotected(`Its live copy is ${describeLiveCopy(copy)}`);
  const why = copy.why_no_failover === null ? '' : `, because ${copy.why_no_failover}`;
  return { survives: 'manual', reason: `Its live copy does not take over by itself${why}` };
}

function unprotected(reason: string): Survival {
  return { survives: 'no', reason };
}

function withProblem(sentence: string, { problem }: Pick<CopyStatus, 'problem'>): string {
  return problem === null ? sentence : `${sentence}. ${problem}`;
}
