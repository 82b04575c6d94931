import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { History } from '../../ledger/wal-history/history-types.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { bestFirst, nearTo } from '../../hosts/nearness/best-first.ts';
import { placesOf } from '../../hosts/nearness/places.ts';
import { backupRoomMiB } from '../../lib/limits/disk-reserve.ts';

/** The host that should write the history now. The present one stays unless another is clearly better. */
export function chooseKeeper(
  { target, stores }: Pick<History, 'target' | 'stores'>,
  volume: Pick<Volume, 'place' | 'roles'>,
  peers: readonly PeerStatus[],
  serverMiB: number,
): PeerId | null {
  if (target !== null && target.type !== 's3') return target.peer;
  const freeMiB = ({ facts }: PeerStatus): number => facts?.disk?.freeMiB ?? 0;
  const lacksRoom = ({ facts }: PeerStatus): boolean =>
    target === null && (facts?.disk === undefined ? 0 : backupRoomMiB(facts.disk)) < serverMiB;
  const mostMiB = Math.max(...peers.filter(({ verdict }) => verdict === 'alive').map(freeMiB));
  const able = peers.filter(({ verdict, facts }) => verdict === 'alive' && facts !== null);
  const [best = null] = bestFirst(able, [
    ({ facts }) => target !== null || facts?.disk?.trouble === undefined,
    (status) => !lacksRoom(status),
    (status) => !lacksRoom(status) || freeMiB(status) >= mostMiB / 2,
    ({ peer }) => target !== null || peer !== writerOf(volume),
    ({ peer }) => peer === stores[0]?.keeper,
    ({ facts }) => facts?.draining !== true,
    nearTo(placesOf(peers), [writerOf(volume)]),
    // A follower's host would have to give the history up at each switch.
    ({ peer }) => peer !== volume.roles?.follower?.peer,
    freeMiB,
  ]);
  return best;
}
