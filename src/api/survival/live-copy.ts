import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { View } from '../../ledger/view.ts';
import { failsOver, writerOf } from '../../ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import {
  whyNoFailover,
  whyNoMirror,
  whyNotMirrorOn,
  whyNotRunOn,
} from '../../data/live-copies/mirror-hosts.ts';
import { mirrorStatus, type MirrorStatus } from '../../lib/reports/mirror-status.ts';
import { peerRef } from '../peer-names.ts';
import type { PeerId } from '../../ids.ts';
import type { LiveCopyResource, VerificationResource } from './live-copy-types.ts';
import { NOT_VERIFIED, type VerificationFact } from '../../lib/reports/mirror.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { diskTrouble } from '../../lib/limits/disk-need.ts';
import { wantedWaitMs } from '../../data/live-copies/failover-wait.ts';

/** The writer, the holder of the mirror, and a witness. */
export const FAILOVER_HOSTS_MIN = 3;

/** Null unless a user or the policy asked for a live copy. */
export function liveCopyOf(
  view: View,
  peers: readonly PeerStatus[],
  owned: OwnedVolume,
): LiveCopyResource | null {
  const { volume } = owned;
  if (volume.mirror?.isOn !== true) return null;
  const status = mirrorStatus(peers, volume);
  const obstacle = failsOver(volume) ? whyStays(view, peers, owned, status) : null;
  const isPreparing = failsOver(volume) && obstacle === null && !hasWitness(peers, owned);
  const why = isPreparing ? 'the other hosts have not confirmed its lease and its copy yet' : obstacle;
  const waitMs = volume.mirror.roles?.waitMs;
  const changesWait = failsOver(volume) && why === null && waitMs !== wantedWaitMs(view, owned);
  // The holder can report a current copy a moment before the writer reports on its verification.
  const isAwaited = status?.isCurrent === true && !status.isKnownWhole && isAlive(peers, writerOf(volume));
  const verification = status?.verification ?? (isAwaited ? NOT_VERIFIED : null);
  return {
    state: stateOf(status),
    peer: status && peerRef(view, status.peer),
    failover: volume.mirror.failover,
    ...(failsOver(volume) && { failover_wait_seconds: failoverWaitMs(view, owned) / 1_000 }),
    ...(volume.mirror.inherits === 'all' && { inherited: true }),
    age_seconds: status?.ageSeconds ?? null,
    sent_bytes: status?.sentBytes ?? null,
    ...(status?.totalBytes !== undefined && { total_bytes: status.totalBytes }),
    ...(status?.copiedBytes !== undefined && {
      copied_bytes: status.copiedBytes,
      seconds_left: status.secondsLeft ?? null,
    }),
    problem: status === null ? whyWaiting(view, peers, owned) : status.problem,
    fails_over: failsOver(volume) && why === null,
    why_no_failover: why,
    ...((isPreparing || changesWait) && { prepares_failover: true }),
    ...(verification && { verification: verificationResource(verification) }),
  };
}

/** The wait in force. While the roles are out of sync, the one that they will get. */
export function failoverWaitMs(view: View, owned: OwnedVolume): number {
  const roles = owned.volume.mirror?.roles;
  return (roles?.isInSync === true ? roles.waitMs : undefined) ?? wantedWaitMs(view, owned);
}

export function hostCount({ members }: Pick<View, 'members'>): number {
  return [...members.values()].filter(({ state }) => state === 'member').length;
}

export function isAlive(peers: readonly PeerStatus[], id: PeerId): boolean {
  return peers.some(({ peer, verdict }) => peer === id && verdict === 'alive');
}

function verificationResource(fact: VerificationFact): VerificationResource {
  return {
    verified_at: fact.verifiedAt === null ? null : new Date(fact.verifiedAt).toISOString(),
    is_running: fact.isRunning,
    ...(fact.progress && {
      progress: {
        done_bytes: fact.progress.doneBytes,
        total_bytes: fact.progress.totalBytes,
        seconds_left: fact.progress.secondsLeft,
      },
    }),
    mended: fact.mended.map(({ host, path, at }) => ({ host, path, mended_at: isoTime(at) })),
    damaged: fact.damaged,
    problem: fact.problem,
  };
}

function stateOf(status: MirrorStatus | null): LiveCopyResource['state'] {
  if (status === null) return 'waiting';
  if (!status.isReachable) return 'unreachable';
  if (status.ageSeconds === null) return 'copying';
  return status.isCurrent ? 'current' : 'stale';
}

function whyWaiting(view: View, peers: readonly PeerStatus[], owned: OwnedVolume): string | null {
  const writer = writerOf(owned.volume);
  if (!isAlive(peers, writer)) return `"${peerRef(view, writer).name}" is not reachable`;
  const named = owned.volume.mirror?.peer ?? writer;
  return named === writer ? whyNoMirror(view, peers, owned) : whyNotMirrorOn(view, peers, owned, named);
}

function whyStays(
  view: View,
  peers: readonly PeerStatus[],
  owned: OwnedVolume,
  status: MirrorStatus | null,
): string | null {
  const hosts = hostCount(view);
  if (hosts < FAILOVER_HOSTS_MIN) return 'the cluster has fewer than three hosts';
  const lasting = whyNoFailover(view, owned) ?? (status && whyNotRunOn(view, peers, owned, status.peer));
  if (lasting !== null) return lasting;
  if (status?.hasLostRounds === true) return 'the disk of its copy has lost writes';
  if (status?.isCurrent !== true) return 'it has no current copy';
  const trouble = diskTrouble(peers.find(({ peer }) => peer === status.peer)?.facts?.disk);
  if (trouble !== null) return `the disk of its copy ${trouble}`;
  const others = peers.filter(({ peer, verdict }) => verdict === 'alive' && peer !== writerOf(owned.volume));
  return others.length <= hosts / 2 ? 'the other reachable hosts are not a majority' : null;
}

function hasWitness(peers: readonly PeerStatus[], { volume }: OwnedVolume): boolean {
  if (volume.mirror?.hasLeaseGap === true) return false;
  const { isInSync = false, witness = null } = volume.mirror?.roles ?? {};
  return isInSync && witness !== null && witness !== writerOf(volume) && isAlive(peers, witness);
}
