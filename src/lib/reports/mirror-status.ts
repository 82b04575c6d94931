import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { FORMAT_WITH_VERIFIED_COPIES } from '../../ledger/format.ts';
import { mirrorOf, writerOf } from '../../ledger/volumes/holders.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import type { MirrorFact, VerificationFact } from '../reports/mirror.ts';
import { isOlderCopyAhead } from '../reports/older-texts.ts';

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
  readonly problem: string | null;
  /** The problem is that the mirror has newer files than the volume. */
  readonly isAhead: boolean;
  readonly isDamaged: boolean;
  readonly hasLostRounds: boolean;
  readonly verification: VerificationFact | null;
  /** Until then, an earlier copy may have the only whole version of a file. True if an agent is too old to verify. */
  readonly isKnownWhole: boolean;
};

/** Null if the volume has no mirror. If the writer was lost while it built a new one, this is the previous one. */
export function mirrorStatus(peers: readonly PeerStatus[], volume: Volume): MirrorStatus | null {
  if (volume.mirror?.isOn !== true) return null;
  const live = new Map(
    peers.flatMap(({ peer, verdict, facts }) => (verdict === 'alive' ? [[peer, facts]] : [])),
  );
  const factAt = (peer: PeerId): MirrorFact | undefined => live.get(peer)?.mirrors?.[volume.id];
  const ageAt = (peer: PeerId): number => factAt(peer)?.ageSeconds ?? Infinity;
  const recorded = mirrorOf(volume)?.peer;
  const [youngest] = [...live.keys()]
    .filter((each) => ageAt(each) < Infinity)
    .sort((a, b) => ageAt(a) - ageAt(b));
  const isRecorded = live.has(writerOf(volume)) || (recorded !== undefined && ageAt(recorded) < Infinity);
  const peer = isRecorded ? recorded : (youngest ?? recorded);
  if (peer === undefined) return null;
  const { sentBytes = null, problem = null, verification = null } = factAt(writerOf(volume)) ?? {};
  const isTooOld = peers.some(
    ({ peer: each, facts }) =>
      [peer, writerOf(volume)].includes(each) &&
      facts != null &&
      (facts.format ?? 1) < FORMAT_WITH_VERIFIED_COPIES,
  );
  return {
    peer,
    isReachable: live.has(peer),
    ageSeconds: factAt(peer)?.ageSeconds ?? null,
    isCurrent: ageAt(peer) * 1_000 <= CURRENT_MS,
    isDamaged: factAt(peer)?.isDamaged === true,
    hasLostRounds: factAt(peer)?.hasLostRounds === true,
    verification,
    isKnownWhole:
      verification === null
        ? isTooOld
        : verification.verifiedAt !== null && verification.damaged.length === 0,
    sentBytes,
    problem,
    isAhead: factAt(writerOf(volume))?.isAhead ?? isOlderCopyAhead(problem),
  };
}
