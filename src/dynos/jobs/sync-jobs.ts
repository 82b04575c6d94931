import type { PeerId } from '../../ids.ts';
import { digest } from '../../ledger/codec.ts';
import type { Step } from '../../step.ts';
import { votersIn } from './job-peers.ts';
import type { JobsEffect, JobsMessage, JobsState, JobsWorld } from './jobs-state.ts';
import type { JobRun } from './run-types.ts';

const SYNC_EVERY_MS = 60_000;
const CLOCK_JUMP_MS = 2_000;
const STALL_MS = 5_000;
const PATIENCE_MS = 10_000;

/** Notes who is reachable. Compares histories and clocks with peers that return, and regularly with all. */
export function syncJobs(before: JobsState, world: JobsWorld): Step<JobsState, JobsEffect> {
  const { self, now, peers } = world;
  const voters = votersIn(world).map(({ peer }) => peer);
  const offset = now.wall - now.mono;
  // Monotonic time stands still while a laptop sleeps, so sleep looks like a jump of the wall clock.
  const wasAbsent =
    now.mono - before.wokeAt > STALL_MS || Math.abs(offset - (before.clocks.get(self) ?? 0)) > CLOCK_JUMP_MS;
  const hasJobs = world.jobs.length > 0;
  const isSyncDue = hasJobs && now.mono >= before.syncAt;
  const away = peers.filter(({ peer }) => !voters.includes(peer));
  const isRuntimeAway = peers.some(({ peer, facts }) => peer === self && facts?.runtimeDown !== undefined);
  const state: JobsState = {
    ...before,
    clocks: new Map([...before.clocks].filter(([peer]) => !wasAbsent && voters.includes(peer))).set(
      self,
      offset,
    ),
    awaySince: new Map(away.map(({ peer }) => [peer, before.awaySince.get(peer) ?? now.mono])),
    runtimeAwaySince: isRuntimeAway ? (before.runtimeAwaySince ?? now.mono) : null,
    wokeAt: now.mono,
    syncAt: isSyncDue ? now.mono + SYNC_EVERY_MS : before.syncAt,
    patientUntil: wasAbsent ? now.mono + PATIENCE_MS : before.patientUntil,
  };
  if (!hasJobs) return { state, effects: [] };
  const effects = voters
    .filter((peer) => peer !== self && (isSyncDue || !state.clocks.has(peer) || before.awaySince.has(peer)))
    .map((peer) => sendDigests(state, world, peer, !state.clocks.has(peer)));
  return { state, effects };
}

export function sendDigests(state: JobsState, world: JobsWorld, to: PeerId, wantsReply: boolean): JobsEffect {
  const digests = Object.fromEntries(
    world.jobs.map(({ id }) => [id, digestOf(state.jobs.get(id)?.runs ?? [])]),
  );
  return { tag: 'send', to, message: { t: 'digests', wall: world.now.wall, wantsReply, digests } };
}

/** What a peer may send while it cannot write to its disk: everything but the votes that it must never forget. */
export function withoutPromises(message: JobsMessage, jobs: JobsWorld['jobs']): JobsMessage {
  if (message.t === 'digests' || jobs.some((job) => job.id === message.job && !job.isAtMostOnce))
    return message;
  return { ...message, record: { ...message.record, ballot: null } };
}

export function digestOf(runs: readonly JobRun[]): string {
  return digest(
    runs.map((run) => [run.id, run.revision, run.state, run.lastTick, run.endedAt].join()).join(),
  ).slice(0, 16);
}
