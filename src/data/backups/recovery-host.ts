import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { isSaved, type Present } from '../../ledger/backups/copies.ts';
import type { SavedCopy } from '../../ledger/backups/copy-types.ts';
import type { View } from '../../ledger/view.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { type OwnedVolume, tiedVolumes } from '../../ledger/volumes/tied-volumes.ts';
import { tiedUsers, whyNotMirrorOn, whyNotRunOn } from '../live-copies/mirror-hosts.ts';
import { isReachable, mayLack, planRecovery, volumeCopies } from './plan-recovery.ts';
import { bestFirst, nearTo } from '../../hosts/nearness/best-first.ts';
import { placesOf } from '../../hosts/nearness/places.ts';

/** An archive does not tell how much it unpacks to. */
const ROOM_FACTOR = 3;

/** The host where volumes that are mounted together with this one are, or will be once their mirrors take over. */
export function tiedHost(view: View, present: Present, owned: OwnedVolume): PeerId | null {
  const hosts = tiedVolumes(view, owned)
    .filter(({ volume }) => volume.id !== owned.volume.id)
    .flatMap((tied) => {
      if (isReachable(present, writerOf(tied.volume))) return writerOf(tied.volume);
      const plan = planRecovery(view, present, tied, { backup: null });
      return plan.tag === 'mirror' ? plan.peer : [];
    });
  return hosts[0] ?? null;
}

/**
 * Where to recover a volume if the user names no host, best first. `self` leads, unless it cannot run the dynos or has the
 * only backups. Ties go by id, so that a repeated request joins the recovery that is under way.
 * @param dumps the backups of the databases in the volume
 */
export function recoveryHosts(
  view: View,
  present: Present,
  owned: OwnedVolume,
  self: PeerId,
  dumps: readonly SavedCopy[],
): readonly PeerId[] {
  const { peers } = present;
  const backups = [...volumeCopies(view, present, owned).filter(isSaved), ...dumps].filter(
    (copy) => isReachable(present, copy.peer) && !mayLack(copy),
  );
  const [newest] = backups;
  if (newest === undefined || tiedUsers(view, owned).some(({ app, type }) => app.pins.has(type)))
    return [self];
  const fits = ({ peer, facts }: PeerStatus): boolean =>
    peer !== self &&
    (whyNotMirrorOn(view, peers, owned, peer) ?? whyNotRunOn(view, peers, owned, peer)) === null &&
    (facts?.disk?.freeMiB ?? Infinity) * 1024 ** 2 >= newest.bytes * ROOM_FACTOR;
  const others = bestFirst(peers.filter(fits), [nearTo(placesOf(peers), [writerOf(owned.volume)])]);
  const isUnfit = whyNotRunOn(view, peers, owned, self) !== null;
  return isUnfit || backups.every(({ peer }) => peer === self) ? [...others, self] : [self, ...others];
}
