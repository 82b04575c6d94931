import type { PeerFacts } from '../../facts.ts';
import { factOn, holderOf } from '../../network/floating/holders.ts';
import { obstacleText } from '../../network/floating/obstacles.ts';
import { runsFollowedDyno, successionOf } from '../../network/floating/succession.ts';
import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { FloatingAddress } from '../../ledger/addresses/address-types.ts';
import { isRehearsal } from '../../ledger/settings/standing.ts';
import type { View } from '../../ledger/view.ts';
import { peerRef, type PeerRef } from '../peer-names.ts';
import { peersByNetwork } from '../../network/floating/networks.ts';
import { placesOf } from '../../hosts/nearness/places.ts';

export type AddressResource = {
  readonly address: string;
  /** The app whose dyno the address follows. */
  readonly app: { readonly id: string; readonly name: string } | null;
  /** `answering`: no live peer holds it, but it answers, at a host whose agent is away or at another device. */
  readonly state: 'held' | 'answering' | 'vacant';
  /** While `answering`, the last known holder. */
  readonly holder: PeerRef | null;
  /** Whether the holder runs the app's dyno. Null without an app. */
  readonly at_dyno: boolean | null;
  /** The peers that could take over, in order. */
  readonly standbys: readonly PeerRef[];
  /** The holders on other networks with the same range. Absent if there are none. */
  readonly other_networks?: readonly { readonly holder: PeerRef; readonly standbys: readonly PeerRef[] }[];
  /** The peers that could not. `reason` follows the peer's name. */
  readonly unable: readonly { readonly peer: PeerRef; readonly obstacle: string; readonly reason: string }[];
};

export function addressResource(
  view: View,
  statuses: readonly PeerStatus[],
  floating: FloatingAddress,
): AddressResource {
  const { address } = floating;
  const live = liveFacts(statuses);
  const [first = live, ...others] = peersByNetwork(placesOf(statuses), address, live);
  const { holder, standbys } = successionOf(view, floating, first);
  const isAnswered = holder === null && live.some((facts) => factOn(facts, address)?.isAnswered === true);
  const shown = isAnswered
    ? holderOf(
        statuses.flatMap(({ facts }) => facts ?? []),
        address,
      )
    : holder;
  const unable = statuses.flatMap((status) => {
    const found = status.peer === shown ? null : whyUnable(view, status, address);
    return found === null ? [] : [{ peer: peerRef(view, status.peer), ...found }];
  });
  const able = (peers: readonly PeerId[]): readonly PeerRef[] =>
    peers.filter((id) => unable.every(({ peer }) => peer.id !== id)).map((peer) => peerRef(view, peer));
  const elsewhere = others
    .map((peers) => successionOf(view, floating, peers))
    .flatMap((each) =>
      each.holder === null ? [] : { holder: peerRef(view, each.holder), standbys: able(each.standbys) },
    );
  const app = floating.app === null ? undefined : view.apps.get(floating.app);
  return {
    address,
    app: app === undefined ? null : { id: app.id, name: app.name },
    state: holder !== null ? 'held' : isAnswered ? 'answering' : 'vacant',
    holder: shown === null ? null : peerRef(view, shown),
    at_dyno:
      app === undefined
        ? null
        : live.some((facts) => facts.peer === holder && runsFollowedDyno(view, floating, facts)),
    standbys: able(standbys),
    ...(elsewhere.length > 0 && { other_networks: elsewhere }),
    unable: unable.sort((a, b) => a.peer.name.localeCompare(b.peer.name)),
  };
}

/** The addresses that a peer still holds, although another is about to take them. */
export function leavingAddresses(
  view: View,
  statuses: readonly PeerStatus[],
  peer: PeerId,
): readonly string[] {
  const facts = statuses.find((status) => status.peer === peer && status.verdict === 'alive')?.facts;
  return [...view.addresses.values()].flatMap((floating) => {
    if (facts == null || factOn(facts, floating.address)?.term === undefined) return [];
    const networks = peersByNetwork(placesOf(statuses), floating.address, liveFacts(statuses));
    const { holder, takers } = successionOf(
      view,
      floating,
      networks.find((peers) => peers.includes(facts)) ?? [],
    );
    return holder !== peer || takers.length > 0 ? [floating.address] : [];
  });
}

function liveFacts(statuses: readonly PeerStatus[]): readonly PeerFacts[] {
  return statuses.flatMap(({ verdict, facts }) => (verdict === 'alive' && facts !== null ? [facts] : []));
}

function whyUnable(
  view: View,
  { verdict, facts }: PeerStatus,
  address: string,
): { obstacle: string; reason: string } | null {
  const fact = facts === null ? undefined : factOn(facts, address);
  if (verdict !== 'alive' && fact?.obstacle !== 'other-network')
    return { obstacle: 'away', reason: `is ${verdict}` };
  if (isRehearsal(view)) return { obstacle: 'unchecked', reason: 'belongs to a rehearsal' };
  if (fact === undefined) return { obstacle: 'unchecked', reason: 'has not checked its network yet' };
  return fact.obstacle === undefined
    ? null
    : { obstacle: fact.obstacle, reason: obstacleText(fact.obstacle) };
}
