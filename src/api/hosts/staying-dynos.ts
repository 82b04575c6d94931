import type { PeerFacts } from '../../facts.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { View } from '../../ledger/view.ts';
import { replicatedFor } from '../../ledger/volumes/roles.ts';
import { mountedBy } from '../../ledger/volumes/shares.ts';
import type { volumesAt } from '../../ledger/volumes/volumes-at.ts';
import { serverStatus, type Server } from '../servers/server-status.ts';
import { drainTarget } from '../../data/live-copies/mirror-hosts.ts';

export type StayingDyno = {
  readonly app: string;
  readonly dyno: string;
  readonly volume: string;
  /** The volume's app, if it is another one. */
  readonly owner?: string;
  /** Marks a database server's follower, which its apps do not need. */
  readonly follower?: true;
};

/**
 * The dynos that a drain does not wait for, because their data is on this peer.
 * @param volumes those of this peer
 */
export function stayingDynos(
  view: View,
  peers: readonly PeerStatus[],
  { peer, dynos }: PeerFacts,
  volumes: ReturnType<typeof volumesAt>,
): readonly StayingDyno[] {
  return dynos.flatMap(({ app: id, type, index }): readonly StayingDyno[] => {
    const app = view.apps.get(id);
    if (app === undefined) return [];
    const named = { app: app.name, dyno: `${type}.${index}` };
    const volume = replicatedFor(app, type);
    if (volume !== undefined && volume.roles.follower?.peer === peer)
      return [{ ...named, volume: volume.name, follower: true }];
    if (volume?.replication && canSwitch(view, peers, { app, volume, engine: volume.replication.engine }))
      return [];
    const mounted = mountedBy(view, app, type);
    const pin = volumes.find((held) => mounted.some((each) => each.volume === held.volume));
    if (pin === undefined || drainTarget(view, peers, pin) !== null) return [];
    return [{ ...named, volume: pin.volume.name, ...(pin.app.id !== id && { owner: pin.app.name }) }];
  });
}

/**
 * How many volumes a drain still has to hand over. Dynos do not tell, because they stop before the last round.
 * @param volumes those of this peer
 */
export function leavingVolumes(
  view: View,
  peers: readonly PeerStatus[],
  volumes: ReturnType<typeof volumesAt>,
): number {
  return volumes.filter(
    (owned) =>
      owned.volume.hold === 'move' || !owned.volume.ready || drainTarget(view, peers, owned) !== null,
  ).length;
}

/** Whether the follower can take over, now or once it has caught up. */
function canSwitch(view: View, peers: readonly PeerStatus[], server: Server): boolean {
  const { follower } = serverStatus(view, peers, server);
  if (follower === null || follower.problem !== null) return false;
  const isDraining = peers.some(({ peer, facts }) => peer === follower.peer.id && facts?.draining === true);
  return !isDraining && follower.state !== 'unreachable' && follower.state !== 'stopped';
}
