/*
 * A query from another host takes many times as long. So the only dyno of a process type prefers the host of its app's
 * SQL server. That adds no risk: the app needs that host anyway, and now depends on one host fewer.
 *
 * - All apps may share one server. Its host therefore takes only a few slots more than the emptiest one, and keeps memory
 *   free for the server. This also bounds how many dynos must start elsewhere when it dies.
 * - If the primary's host is lost or gives the slot up, the follower's is next, because that is where the primary will be.
 * - The preference ranks only slots that are open anyway. No running dyno moves for it, not even after a failover.
 */

import { ALL_ENGINES } from '../../lib/databases/engines.ts';
import { valuesWhere } from '../../lib/collections/from-values.ts';
import { serverVolume, knownEngine } from '../../lib/databases/servers.ts';
import type { PeerId } from '../../ids.ts';
import { quantityOf } from '../../ledger/apps/placement-rules.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { View } from '../../ledger/view.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { isLeaving, loadAt, type ClusterSnapshot } from './cluster-snapshot.ts';
import { expectedMiB } from './room.ts';
import type { WantedSlot } from './types.ts';

/** How many slots the database's host may have beyond the emptiest host. The server itself is one. */
const LEAD_SLOTS_MAX = 3;
const FREE_SHARE_MIN = 0.25;
const SQL_KINDS = ALL_ENGINES.filter(({ hasDumpBackups }) => hasDumpBackups);

const knownServers = valuesWhere((app: App) => !app.destroyed && knownEngine(app) !== undefined);

/** The hosts of the primary and the follower that the slot's dyno uses. Empty unless it is the only one of its type. */
export function databaseHosts({ apps }: Pick<View, 'apps'>, slot: WantedSlot): readonly PeerId[] {
  const app = apps.get(slot.app);
  if (app === undefined || quantityOf(app, slot.type) !== 1) return [];
  const kind = SQL_KINDS.find(({ provider }) =>
    app.attachments.values().some(({ plan }) => plan.startsWith(`${provider}:`)),
  );
  if (kind === undefined) return [];
  // The provider's settings are sealed, so they cannot tell which of two servers it uses.
  const [server, second] = knownServers(apps).filter((each) => knownEngine(each) === kind.engine);
  const volume = server === undefined || second !== undefined ? null : serverVolume(server);
  return volume === null
    ? []
    : [writerOf(volume), volume.roles?.follower?.peer].flatMap((peer) => peer ?? []);
}

/** The peer that should get the slot because of its database, or null. */
export function hostNearDatabase(snapshot: ClusterSnapshot, slot: WantedSlot): PeerId | null {
  const host = snapshot
    .databaseHosts(slot)
    .flatMap((id) => snapshot.byId.get(id) ?? [])
    .find((peer) => peer.verdict === 'alive' && !isLeaving(peer) && !claims(snapshot, peer.facts.peer, slot));
  if (host === undefined) return null;
  const { peer, capacity } = host.facts;
  const { reservedMiB, unreservedMiB, exitingMiB } = loadAt(snapshot, peer);
  const freeMiB = capacity.memoryMiB - reservedMiB - unreservedMiB + exitingMiB - expectedMiB(snapshot, slot);
  return freeMiB >= FREE_SHARE_MIN * capacity.memoryMiB && leadOf(snapshot, peer) < LEAD_SLOTS_MAX
    ? peer
    : null;
}

/** Whether this peer keeps a slot that it would otherwise offer for balance. */
export function staysNearDatabase(snapshot: ClusterSnapshot, slot: WantedSlot): boolean {
  return snapshot.databaseHosts(slot)[0] === snapshot.me && leadOf(snapshot, snapshot.me) <= LEAD_SLOTS_MAX;
}

function claims(snapshot: ClusterSnapshot, peer: PeerId, { slot }: WantedSlot): boolean {
  return snapshot.claims.get(slot)?.some((claim) => claim.peer === peer) === true;
}

function leadOf(snapshot: ClusterSnapshot, peer: PeerId): number {
  const others = snapshot.peers.filter((each) => each.verdict === 'alive' && !isLeaving(each));
  const fewest = Math.min(...others.map(({ facts }) => loadAt(snapshot, facts.peer).slots));
  return loadAt(snapshot, peer).slots - fewest;
}
