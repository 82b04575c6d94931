import { sizeOf, type DynoSize } from '../../dyno-sizes.ts';
import { reservedBy, unreservedIn } from '../../lib/limits/memory-use.ts';
import type { PeerFacts } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { isSingleton } from '../../ledger/apps/placement-rules.ts';
import type { View } from '../../ledger/view.ts';
import { mountedBy, sharesFrom } from '../../ledger/volumes/shares.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { diskTrouble, FLOOR_MIB } from '../../lib/limits/disk-need.ts';
import { runsStack } from '../../stacks.ts';
import { SERVER_COMMAND } from '../../lib/databases/takes-orders.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import { servesOneAddon, soleReservationMiB } from '../../lib/databases/servers.ts';
import { bestFirst, nearTo } from '../../hosts/nearness/best-first.ts';
import { placesOf, type Places } from '../../hosts/nearness/places.ts';
import { keepsReserve } from '../../lib/limits/disk-reserve.ts';

/** Why the server cannot have a follower on any host. Completes "It has no follower because …". */
export function whyUnfit(view: View, app: App, { id, mount, recovery }: Volume): string | null {
  if (mount === null) return 'its volume is not mounted';
  if (currentSlug(app)?.processTypes[mount.type] !== SERVER_COMMAND)
    return 'its scripts are older or were changed';
  if (recovery !== undefined) return 'its recovery is not finished';
  if (app.pins.has(mount.type)) return `"${mount.type}" is pinned to a host`;
  if (isSingleton(app, mount.type)) return `"${mount.type}" is a singleton`;
  if (mountedBy(view, app, mount.type).length > 1) return 'it mounts a second volume';
  return sharesFrom(view, app.id, id).length > 0 ? 'its volume is shared' : null;
}

/** Why no new follower can be built now, in the form of `whyUnfit`. */
export function whyNoFollower(
  view: View,
  peers: readonly PeerStatus[],
  app: App,
  volume: Volume,
): string | null {
  return whyUnfit(view, app, volume) ?? whyNoHost(view, peers, app, volume);
}

/** Why none of the hosts can take the follower, in the form of `whyUnfit`. */
export function whyNoHost(view: View, peers: readonly PeerStatus[], app: App, volume: Volume): string | null {
  const others = peers.filter(({ peer }) => peer !== writerOf(volume));
  const reasons = others.map(({ peer }) => whyNotOn(view, peers, { app, volume }, peer));
  if (reasons.includes(null)) return null;
  return others.length === 0 ? 'the cluster has only one host' : [...new Set(reasons)].slice(0, 5).join(', ');
}

/**
 * The hosts that suit a follower: first those with room above their disk's reserve, near the primary, and with the most
 * free memory. A follower whose data does not fit reports a problem, and is replaced.
 */
export function followerHosts(
  view: View,
  peers: readonly PeerStatus[],
  app: App,
  volume: Volume,
): readonly PeerId[] {
  const able = peers
    .flatMap(({ peer, facts }) => (peer === writerOf(volume) ? [] : (facts ?? [])))
    .filter(({ peer }) => whyNotOn(view, peers, { app, volume }, peer) === null);
  return bestFirst(able, [
    ({ disk }) => keepsReserve(disk),
    nearTo(placesOf(peers), [writerOf(volume)]),
    (host) => unusedMiB(host, app),
  ]);
}

/** Why one host cannot take the follower, such as `"pi" is arm64, not x64`. */
export function whyNotOn(
  view: View,
  peers: readonly PeerStatus[],
  { app, volume }: { readonly app: App; readonly volume: Volume },
  peer: PeerId,
): string | null {
  const { verdict, facts = null } = peers.find((each) => each.peer === peer) ?? {};
  const primary = peers.find((each) => each.peer === writerOf(volume))?.facts ?? null;
  if (primary === null) return "the primary's host is not reachable";
  const found =
    verdict === 'alive' && facts !== null ? obstacle(facts, primary, app, volume) : 'is not reachable';
  return found && `"${view.members.get(peer)?.name ?? peer}" ${found}`;
}

/** The live hosts that can store a vote. Those near the primary come first, and draining ones last. */
export function witnessHosts(
  peers: readonly PeerStatus[],
  places: Places,
  primary: PeerId,
): readonly PeerId[] {
  const able = peers
    .flatMap(({ verdict, facts }) => (verdict === 'alive' ? (facts ?? []) : []))
    .filter((facts) => diskTrouble(facts.disk) === null);
  return bestFirst(able, [({ draining }) => !draining, nearTo(places, [primary])]);
}

function obstacle(host: PeerFacts, primary: PeerFacts, app: App, { mount }: Volume): string | null {
  const stack = currentSlug(app)?.stack;
  const size = mount === null ? undefined : app.formation.get(mount.type)?.size;
  if (host.arch !== primary.arch) return `is ${host.arch}, not ${primary.arch}`;
  if (host.runtime !== primary.runtime) return `uses the ${host.runtime} runtime, not ${primary.runtime}`;
  if (!runsStack(host, stack)) return `cannot run the stack ${stack}`;
  if (host.draining) return 'is draining';
  if (host.runtimeDown !== undefined) return 'cannot start dynos';
  if (diskTrouble(host.disk) !== null || (host.disk?.freeMiB ?? Infinity) < FLOOR_MIB)
    return 'lacks disk space';
  return size === undefined ? null : memoryObstacle(host, app, sizeOf(size));
}

/** Why a host cannot run a copy of the server with this size. */
export function memoryObstacle(host: PeerFacts, app: App, size: DynoSize): string | null {
  const mayGrow = servesOneAddon(app) && size.memoryMiB <= host.capacity.memoryMiB;
  const needMiB = mayGrow ? soleReservationMiB(size) : size.memoryMiB;
  return spareMiB(host, app) < needMiB ? `has less than ${needMiB} MiB of free memory` : null;
}

/** Leaves out the server's own dynos, so that a follower's host counts as suitable. */
function spareMiB({ capacity, dynos }: PeerFacts, { id }: App): number {
  return dynos.reduce((left, dyno) => (dyno.app === id ? left : left - reservedBy(dyno)), capacity.memoryMiB);
}

function unusedMiB(host: PeerFacts, app: App): number {
  return spareMiB(host, app) - unreservedIn(host.dynos);
}
