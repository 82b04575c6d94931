import type { PeerId } from '../../ids.ts';
import { areNear, type Places } from '../nearness/places.ts';

/**
 * The peers to offer spare copies of a blob to, grouped by place, with this peer's place first. A group is tried only
 * if those before it took no copy. So a spare copy crosses an uplink only if the blob would otherwise be on one host.
 * @param holders other peers that report having the blob
 */
export function copyTargets(
  places: Places,
  self: PeerId,
  to: readonly PeerId[],
  holders: readonly PeerId[],
): readonly (readonly PeerId[])[] {
  const isNear = (peer: PeerId): boolean => areNear(places, self, peer);
  const near = to.filter(isNear);
  // Holders in `to` are about to confirm their copies, or to fail.
  if (holders.some((peer) => !to.includes(peer))) return [near];
  const far = [
    ...Map.groupBy(
      to.filter((peer) => !isNear(peer)),
      (peer) => places.get(peer),
    ).values(),
  ];
  const hasCopy = (group: readonly PeerId[]): boolean => group.some((peer) => holders.includes(peer));
  return [near, ...far.sort((a, b) => Number(hasCopy(b)) - Number(hasCopy(a)))];
}
