import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { rendezvousOrder } from '../../ledger/home.ts';
import type { Job } from '../../ledger/jobs/job-types.ts';
import { isClockSet } from '../schedule/schedule.ts';
import type { JobsState, JobsWorld } from './jobs-state.ts';
import { dataDiskTrouble } from '../../lib/limits/disk-need.ts';

/** The live peers, including this one. */
export function votersIn({ peers }: JobsWorld): readonly PeerStatus[] {
  return peers.filter(({ verdict }) => verdict === 'alive');
}

export function majorityIn({ peers }: JobsWorld): number {
  return Math.floor(peers.length / 2) + 1;
}

/** The peers that could run the job, best first, or the reason why none can. The order is stable, so slugs stay put. */
export function runnersOf(world: JobsWorld, job: Job): readonly PeerId[] | string {
  const runners = world.runners(job, votersIn(world));
  return typeof runners === 'string' ? runners : rendezvousOrder(job.id, runners);
}

/**
 * The median of the reachable clocks that are set. Between two, the later is usually right, because a host without a
 * battery boots in the past. At-most-once jobs take the earlier, because they can never go back to an earlier tick.
 */
export function clusterTime(
  { clocks }: JobsState,
  { self, now }: JobsWorld,
  job: Pick<Job, 'isAtMostOnce'>,
): number {
  const others = [...clocks].flatMap(([peer, offset]) =>
    peer === self ? [] : [Math.round(offset + now.mono)],
  );
  const times = [now.wall, ...others].filter(isClockSet).sort((a, b) => a - b);
  return times[Math.floor((times.length - (job.isAtMostOnce ? 1 : 0)) / 2)] ?? now.wall;
}

/** Why no tick of the job could run now, or null. */
export function problemOf(state: JobsState, world: JobsWorld, job: Job): string | null {
  if (!isClockSet(clusterTime(state, world, job))) return 'no reachable host has set its clock';
  const voters = votersIn(world).filter(({ facts }) => dataDiskTrouble(facts?.disk) === null).length;
  const needed = majorityIn(world);
  if (job.isAtMostOnce && voters < needed)
    return `no majority: ${voters} of ${world.peers.length} hosts could vote, and ${needed} are needed`;
  const runners = runnersOf(world, job);
  return typeof runners === 'string' ? runners : null;
}
