/*
 * In a split, each side gives a restore point's job to one of its peers. Only one of them may change anything.
 *
 * - The job runs on the host of its data. Any other owner only waits, or abandons a job that has changed no data.
 * - Going back also needs half of the hosts, because a majority may have failed over and finished the job.
 * - A failed restore scales the apps to zero, which would outlast another owner's success. So that needs a majority: of
 *   two hosts, a person may have let the other take over.
 *
 * The worker asks before each step, with the peers that have just answered it and whose ops it has.
 */
import type { AppId, PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { dataHosts } from '../../ledger/restore-points/data-hosts.ts';
import type { PointJob } from '../../ledger/restore-points/point-types.ts';
import type { View } from '../../ledger/view.ts';

export type JobSight = { readonly view: View; readonly self: PeerId; readonly peers: readonly PeerStatus[] };

export function mayWork({ view, self, peers }: JobSight, job: PointJob): boolean {
  const hosts = dataHosts(view, job);
  const [first] = hosts;
  if (!areAlive(peers, hosts)) return false;
  const isSound = peers.find(({ peer }) => peer === first)?.facts?.disk?.trouble === undefined;
  if (first !== undefined && first !== self && isSound && areAlive(peers, [first])) return false;
  if (job.to === null) return true;
  const lead = leadOf(peers);
  // Both halves may reach a database outside the cluster.
  return lead > 0 || (lead === 0 && areAlive(peers, [first ?? job.peer ?? self]));
}

export function mayGiveUp(sight: JobSight, job: PointJob): boolean {
  const { view, self, peers } = sight;
  if (job.stage === 'restoring') return leadOf(peers) > 0 && mayWork(sight, job);
  // Abandoning starts the new release, which must not meet data that the other side has restored.
  return job.to === null || leadOf(peers) > 0 || (dataHosts(view, job)[0] ?? job.peer ?? self) === self;
}

export function reachesServers(view: View, peers: readonly PeerStatus[], servers: readonly AppId[]): boolean {
  return areAlive(peers, dataHosts(view, { servers, apps: [], caches: [] }));
}

export function areAlive(peers: readonly PeerStatus[], hosts: readonly PeerId[]): boolean {
  return hosts.every((host) => peers.some(({ peer, verdict }) => peer === host && verdict === 'alive'));
}

/** How many more hosts are alive than not. */
export function leadOf(peers: readonly PeerStatus[]): number {
  return 2 * peers.filter(({ verdict }) => verdict === 'alive').length - peers.length;
}
