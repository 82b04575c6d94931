import type { PeerId } from '../ids.ts';
import type { PeerStatus } from '../interfaces/local-peer.ts';
import { mirrorOf, writerOf } from '../ledger/volumes/holders.ts';
import type { Volume } from '../ledger/volumes/volume-types.ts';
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
  readonly problem: string | null;
  readonly isDamaged: boolean;
  readonly verification: VerificationFact | null;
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
  const { sentBytes = null, problem = null } = factAt(writerOf(volume)) ?? {};
  return {
    peer,
    isReachable: live.has(peer),
    ageSeconds: factAt(peer)?.ageSeconds ?? null,
    isCurrent: ageAt(peer) * 1_000 <= CURRENT_MS,
    isDamaged: factAt(peer)?.isDamaged === true,
    verification: factAt(writerOf(volume))?.verification ?? null,
    sentBytes,
    problem,
  };
}
