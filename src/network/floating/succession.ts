import type { PeerFacts } from '../../facts.ts';
import type { PeerId, ProcessType } from '../../ids.ts';
import type { FloatingAddress } from '../../ledger/addresses/address-types.ts';
import { rendezvousOrder } from '../../ledger/home.ts';
import type { View } from '../../ledger/view.ts';
import { dynosByApp } from '../../lib/reports/dynos-by-app.ts';
import { factOn, holderOf } from './holders.ts';
import { closedPorts } from './port-tally.ts';

// With Docker 20.10, containers cannot reach an IPv6 address that another host holds. They need an IPv4 one.

const UNFIT = -1;

export type Succession = {
  readonly holder: PeerId | null;
  /** The other peers that could hold the address, best first. */
  readonly standbys: readonly PeerId[];
  /** The standbys that should take it now: all if there is no holder, otherwise those that are fitter. */
  readonly takers: readonly PeerId[];
};

/** Who holds an address and who comes next. Peers with the same facts reach the same order. */
export function successionOf(view: View, floating: FloatingAddress, live: readonly PeerFacts[]): Succession {
  const holder = holderOf(live, floating.address);
  const fitness = new Map(live.map((facts) => [facts.peer, fitnessOf(view, floating, facts, holder)]));
  const of = (peer: PeerId | null): number => (peer === null ? undefined : fitness.get(peer)) ?? UNFIT;
  const fit = [...fitness.keys()].filter((peer) => peer !== holder && of(peer) !== UNFIT);
  const standbys = rendezvousOrder(floating.address, fit).sort((a, b) => of(b) - of(a));
  return { holder, standbys, takers: standbys.filter((peer) => of(peer) > of(holder)) };
}

/**
 * A sound disk counts most. The app's dyno is next, because a dyno with a volume stays on a drained host.
 * A peer that has yet to report on a
 * new address counts as fit, so that the peers do not all take it at once. Closed ports count least.
 */
function fitnessOf(view: View, floating: FloatingAddress, facts: PeerFacts, holder: PeerId | null): number {
  if (factOn(facts, floating.address)?.obstacle !== undefined) return UNFIT;
  // The address must not move just because one peer reports on a new port sooner than another.
  const closed = closedPorts(view, facts) ?? (facts.peer === holder ? 0 : Infinity);
  // A full disk does not harm the router. With a broken one, it may stop at any moment.
  const isSound = (facts.disk?.trouble ?? 'full') === 'full' || facts.disk?.isVolumesOnly === true;
  return (
    (isSound ? 4 : 0) +
    (runsFollowedDyno(view, floating, facts) ? 2 : 0) +
    (facts.draining ? 0 : 1) +
    1 / (2 + closed)
  );
}

/** Whether a dyno that the address follows is up on the peer: one with published ports, or else `web`, or else any. */
export function runsFollowedDyno(view: View, { app: id }: FloatingAddress, facts: PeerFacts): boolean {
  const app = id === null ? undefined : view.apps.get(id);
  if (app === undefined) return false;
  const isWanted = (type: ProcessType): boolean => (app.formation.get(type)?.quantity ?? 0) > 0;
  const published = [...app.published.values()].map(({ type }) => type).filter(isWanted);
  const followed = published.length > 0 ? published : ['web' as ProcessType].filter(isWanted);
  return (dynosByApp(facts).get(app.id) ?? []).some(
    ({ type, phase }) => phase === 'up' && (followed.length === 0 || followed.includes(type)),
  );
}
