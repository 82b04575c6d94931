import { PlatformError } from '../../errors.ts';
import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { View } from '../../ledger/view.ts';
import { failsOver } from '../../ledger/volumes/holders.ts';
import type { MirrorWish } from '../../ledger/volumes/mirror-types.ts';
import { tiedVolumes, type OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { whyNotMirrorOn } from '../../data/live-copies/mirror-hosts.ts';
import { mustNotBeLost } from '../data/volume.ts';
import { FAILOVER_HOSTS_MIN, hostCount } from './live-copy.ts';
import { failoverChoice } from '../../ledger/protection/opt-outs.ts';

/** Null keeps the earlier setting. */
export type WishChange = {
  readonly isOn: boolean;
  readonly peer: PeerId | null;
  readonly failover: MirrorWish['failover'] | null;
};

export type WishPlan = { readonly wish: MirrorWish; readonly volumes: readonly OwnedVolume[] };

/**
 * The one wish for a volume and those tied to it. Turning a copy or its failover off never fails, because that is
 * how a user gets dynos running again without the other hosts.
 * @throws PlatformError `conflict`
 */
export function planWishes(
  view: View,
  peers: readonly PeerStatus[],
  owned: OwnedVolume,
  change: WishChange,
): WishPlan {
  const tied = tiedVolumes(view, owned);
  const others = tied.filter(({ volume }) => volume.id !== owned.volume.id);
  const mirrored = [owned, ...others.filter(isMirrored)];
  if (!change.isOn) return { wish: { isOn: false, peer: null, failover: 'manual' }, volumes: mirrored };

  const wishes = mirrored.filter(isMirrored).flatMap(({ volume }) => volume.mirror ?? []);
  const earlier = wishes.find(({ inherits }) => inherits !== 'all') ?? wishes[0];
  const named =
    earlier?.peer != null && earlier.inherits !== 'all' && view.members.get(earlier.peer)?.state === 'member'
      ? earlier.peer
      : null;
  const leavesMode =
    view.protection !== undefined &&
    change.failover === null &&
    mirrored.every(({ volume }) => failoverChoice(volume) === 'policy');
  const wish: MirrorWish = {
    isOn: true,
    peer: change.peer ?? named,
    failover: change.failover ?? earlier?.failover ?? 'manual',
    ...(leavesMode && { inherits: 'failover' }),
  };
  const volumes =
    change.failover === 'manual' && change.peer === null && isMirrored(owned) ? mirrored : [owned, ...others];
  const added = volumes.filter((each) => !isMirrored(each));
  const startsFailover = wish.failover === 'auto' && !volumes.every(({ volume }) => failsOver(volume));

  for (const { app, volume } of added) mustNotBeLost(view, app, volume);
  if (startsFailover && !leavesMode) mustHaveWitness(view, owned);
  const why =
    wish.peer === null || wish.peer === named ? null : whyNotMirrorOn(view, peers, owned, wish.peer);
  if (why === null) return { wish, volumes };
  throw new PlatformError('conflict', `Cannot keep a live copy of "${owned.volume.name}" there: ${why}`, {
    hint: 'Choose another host from `kith peers`',
  });
}

function isMirrored({ volume }: OwnedVolume): boolean {
  return volume.mirror?.isOn === true;
}

function mustHaveWitness(view: View, { app, volume }: OwnedVolume): void {
  const hosts = hostCount(view);
  if (hosts >= FAILOVER_HOSTS_MIN) return;
  throw new PlatformError('conflict', `Automatic failover needs three hosts, and the cluster has ${hosts}`, {
    hint: `Two hosts cannot tell a dead host from a broken link. Add one with \`kith invite\`, or run \`kith volumes:replicate ${volume.name} --failover manual -a ${app.name}\``,
  });
}
