import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { mirrorOf, seedOf, writerOf } from '../../ledger/volumes/holders.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import type { MirrorFact, VerificationFact } from '../reports/mirror.ts';

/** An older mirror takes over only by command. */
export const CURRENT_MS = 60_000;

export type MirrorStatus = {
  readonly peer: PeerId;
  readonly isReachable: boolean;
  /** Null until the mirror is complete, and while its host is not reachable. */
  readonly ageSeconds: number | null;
  readonly isCurrent: boolean;
  /** The progress of a long round. */
  readonly sentBytes: number | null;
  readonly totalBytes?: number | undefined;
  readonly copiedBytes?: number | undefined;
  readonly secondsLeft?: number | undefined;
  readonly problem: string | null;
  /** The problem is that the mirror has newer files than the volume. */
  readonly isAhead: boolean;
  readonly isDamaged: boolean;
  readonly hasLostRounds: boolean;
  readonly verification: VerificationFact | null;
  /** Until then, an earlier copy may have the only whole version of a file. */
  readonly isKnownWhole: boolean;
};

/** Null if the volume has no mirror. If the writer was lost while it built a new one, this is the previous one. */
export function mirrorStatus(peers: readonly PeerStatus[], volume: Volume): MirrorStatus | null {
  if (volume.mirror?.isOn !== true) return null;
  const live = new Map(
    peers.flatMap(({ peer, verdict, facts }) => (verdict === 'alive' ? [[peer, facts]] : [])),
  );
  const factAt = (peer: PeerId): MirrorFact | undefined =>
    live.get(peer)?.disk?.trouble === 'missing' ? undefined : live.get(peer)?.mirrors?.[volume.id];
  const ageAt = (peer: PeerId): number => factAt(peer)?.ageSeconds ?? Infinity;
  const peer = live.has(writerOf(volume))
    ? mirrorOf(volume)?.peer
    : bestHolder(volume, [...live.keys()], factAt);
  if (peer === undefined) return null;
  const {
    sentBytes = null,
    totalBytes,
    copiedBytes,
    secondsLeft,
    problem = null,
    verification = null,
  } = factAt(writerOf(volume)) ?? {};
  return {
    peer,
    isReachable: live.has(peer),
    ageSeconds: factAt(peer)?.ageSeconds ?? null,
    isCurrent: ageAt(peer) * 1_000 <= CURRENT_MS,
    isDamaged: factAt(peer)?.isDamaged === true,
    hasLostRounds: factAt(peer)?.hasLostRounds === true,
    verification,
    isKnownWhole:
      verification !== null && verification.verifiedAt !== null && verification.damaged.length === 0,
    sentBytes,
    totalBytes,
    copiedBytes,
    secondsLeft,
    problem,
    isAhead: factAt(writerOf(volume))?.isAhead === true,
  };
}

/** The host with the newest files of a volume whose writer is lost. */
function bestHolder(
  volume: Volume,
  live: readonly PeerId[],
  factAt: (peer: PeerId) => MirrorFact | undefined,
): PeerId | undefined {
  const ageAt = (peer: PeerId): number => factAt(peer)?.ageSeconds ?? Infinity;
  const complete = live.filter((peer) => ageAt(peer) < Infinity).sort((a, b) => ageAt(a) - ageAt(b));
  const recorded = mirrorOf(volume);
  const other = complete.find((peer) => peer === recorded?.peer) ?? complete[0];
  const seed = complete.find((peer) => peer === seedOf(volume)?.peer);
  if (seed === undefined || other === undefined) return other ?? recorded?.peer;
  if (recorded === null) return seed;
  // Ages are rounded. A mirror that the new writer has not fed yet lacks the seed's last writes.
  const isFed = factAt(other)?.copy === recorded.copy;
  return ageAt(other) < ageAt(seed) || (isFed && ageAt(other) === ageAt(seed)) ? other : seed;
}
