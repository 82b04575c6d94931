import { ownLimitsOf } from '../../lib/limits/own-limits.ts';
import { containerRulesOf } from '../../ledger/containers/container-of.ts';
import { reservedBy } from '../../lib/limits/memory-use.ts';
import type { PeerFacts } from '../../facts.ts';
import type { PeerId, ProcessType } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { quantityOf } from '../../ledger/apps/placement-rules.ts';
import { slugFor } from '../../ledger/releases/type-images.ts';
import { folderObstacle } from '../../lib/reports/folder-state.ts';
import type { View } from '../../ledger/view.ts';
import { failsOver, mirrorOf, writerOf } from '../../ledger/volumes/holders.ts';
import { sharesFrom, usersOf } from '../../ledger/volumes/shares.ts';
import { tiedVolumes, type OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { isAway } from '../../ledger/volumes/home-of.ts';
import { diskTrouble } from '../../lib/limits/disk-need.ts';
import { runsStack } from '../../stacks.ts';
import { mirrorStatus } from '../../lib/reports/mirror-status.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import { slugOn } from '../../ledger/releases/variants.ts';
import { bestFirst, nearTo } from '../../hosts/nearness/best-first.ts';
import { placesOf } from '../../hosts/nearness/places.ts';
import { copyRoomMiB, GROWTH, keepsReserve } from '../../lib/limits/disk-reserve.ts';
import { usedOnVolumesDisk } from '../../lib/limits/size-guesses.ts';
import { isIsolated } from '../../ledger/apps/isolation.ts';

type Peers = readonly PeerStatus[];
type User = { readonly app: App; readonly type: ProcessType };

/** Why one host cannot take the mirror, such as `"pi" is draining`. It need not be able to run the dynos. */
export function whyNotMirrorOn(
  view: View,
  peers: Peers,
  { volume }: OwnedVolume,
  peer: PeerId,
): string | null {
  const found = peer === writerOf(volume) ? 'has the volume itself' : obstacle(liveFacts(peers, peer));
  return found && `"${view.members.get(peer)?.name ?? peer}" ${found}`;
}

/** Why no host can take the mirror. Completes "It has no live copy because …". */
export function whyNoMirror(view: View, peers: Peers, owned: OwnedVolume): string | null {
  const others = peers.filter(({ peer }) => peer !== writerOf(owned.volume));
  const reasons = others.map(({ peer }) => whyNotMirrorOn(view, peers, owned, peer));
  if (reasons.includes(null)) return null;
  return others.length === 0 ? 'the cluster has only one host' : reasons.slice(0, 5).join(', ');
}

/** The hosts that can take the mirror, the best first. A mirror that does not fail over is as useful far away. */
export function mirrorHosts(view: View, peers: Peers, owned: OwnedVolume): readonly PeerId[] {
  const own = liveFacts(peers, writerOf(owned.volume))?.arch;
  const able = peers.flatMap(({ peer, facts }) =>
    whyNotMirrorOn(view, peers, owned, peer) === null ? (facts ?? []) : [],
  );
  return bestFirst(withRoom(able, peers, owned), [
    ({ disk }) => keepsReserve(disk),
    ({ peer }) => whyNotRunOn(view, peers, owned, peer) === null,
    nearTo(
      placesOf(peers),
      failsOver(owned.volume) || owned.volume.mirror?.inherits === 'all' ? [writerOf(owned.volume)] : [],
    ),
    ({ mirrors }) => mirrors?.[owned.volume.id] !== undefined,
    ({ arch }) => arch === own,
    ({ disk }) => (disk === undefined ? 0 : copyRoomMiB(disk)),
  ]);
}

/** Why a volume with `--failover auto` would stay with a dead host, wherever its mirror is. */
export function whyNoFailover(view: View, owned: OwnedVolume): string | null {
  const other = tiedVolumes(view, owned).find(
    ({ volume }) =>
      volume.id !== owned.volume.id && (!failsOver(volume) || writerOf(volume) !== writerOf(owned.volume)),
  );
  if (other === undefined) return whyPinned(view, owned);
  return `it is mounted together with "${other.volume.name}" of "${other.app.name}", which does not fail over with it`;
}

/** Why a host could not run the dynos of the volume and of those tied to it. */
export function whyNotRunOn(view: View, peers: Peers, owned: OwnedVolume, peer: PeerId): string | null {
  const facts = liveFacts(peers, peer);
  const found = facts === null ? 'is not reachable' : misfit(view, owned, facts);
  return found && `"${view.members.get(peer)?.name ?? peer}" ${found}`;
}

/** Where a drain or a planned stop moves the volume. Null if it stays. */
export function drainTarget(view: View, peers: Peers, owned: OwnedVolume): PeerId | null {
  const peer = mirrorStatus(peers, owned.volume)?.peer;
  if (peer === undefined) return null;
  const areCurrent = tiedVolumes(view, owned).every(({ volume }) => {
    const status = mirrorStatus(peers, volume);
    return status?.peer === peer && status.isCurrent;
  });
  const why =
    whyPinned(view, owned) ??
    whyNotMirrorOn(view, peers, owned, peer) ??
    whyNotRunOn(view, peers, owned, peer);
  return areCurrent && hasRoomFor(peers, owned, peer) && why === null ? peer : null;
}

/** Whether Kith may send the volume to this host without being asked. */
export function hasRoomFor(peers: Peers, owned: Pick<OwnedVolume, 'volume'>, peer: PeerId): boolean {
  return roomFor(peers, owned, peer) === 'enough';
}

/**
 * A host without the mirror needs room for all of it. The chosen holder needs only its reserve, which it guards itself:
 * each new feed measures anew, and that must not undo the choice.
 */
export function roomFor(
  peers: Peers,
  owned: Pick<OwnedVolume, 'volume'>,
  peer: PeerId,
): 'enough' | 'too little' | 'unmeasured' {
  const { volume } = owned;
  const host = liveFacts(peers, peer);
  if (hasRefused(host, owned) || !keepsReserve(host?.disk)) return 'too little';
  if (mirrorOf(volume)?.peer === peer || host?.mirrors?.[volume.id] !== undefined) return 'enough';
  const { mirrors, disk } = liveFacts(peers, writerOf(volume)) ?? {};
  const fed = mirrors?.[volume.id];
  if (fed?.neededBytes !== undefined)
    return keepsReserve(host?.disk, fed.neededBytes) ? 'enough' : 'too little';
  // Room for the writer's whole disk saves the wait for the size. Less room proves nothing.
  return keepsReserve(host?.disk, fed && disk && usedOnVolumesDisk(disk)) ? 'enough' : 'unmeasured';
}

/** Whether the writer must measure the volume, because its mirror may have to go to another host. */
export function needsSize(view: View, peers: Peers, owned: OwnedVolume): boolean {
  return isAway(view, owned.volume) || peers.some(({ facts }) => hasRefused(facts, owned));
}

/** The host on which a backup reads the files. A mirror must first take one more round, which needs room. */
export function backupReader(peers: Peers, volume: OwnedVolume['volume']): PeerId {
  const mirror = mirrorStatus(peers, volume);
  if (mirror?.isCurrent !== true || mirror.problem !== null || mirror.isDamaged) return writerOf(volume);
  return hasRoomFor(peers, { volume }, mirror.peer) ? mirror.peer : writerOf(volume);
}

/** Each process type that mounts the volume or one tied to it, once. */
export function tiedUsers(view: View, owned: OwnedVolume): readonly User[] {
  const users = tiedVolumes(view, owned).flatMap(({ app, volume }) => usersOf(view, app, volume));
  return [...new Map(users.map((user) => [`${user.app.id} ${user.type}`, user])).values()];
}

export function whyPinned(view: View, owned: OwnedVolume): string | null {
  const pinned = tiedUsers(view, owned).find(({ app, type }) => app.pins.has(type));
  return pinned === undefined ? null : `${pinned.type} of "${pinned.app.name}" is pinned to its host`;
}

/** Once the mirror has outgrown a host, it goes only where all of it fits. A host that a user named always counts. */
function withRoom(hosts: readonly PeerFacts[], peers: Peers, owned: OwnedVolume): readonly PeerFacts[] {
  if (!hosts.some((host) => hasRefused(host, owned))) return hosts;
  const { volume } = owned;
  const { mirrors, disk } = liveFacts(peers, writerOf(volume)) ?? {};
  const measured = mirrors?.[volume.id]?.neededBytes;
  const bytesMax = disk === undefined ? Infinity : usedOnVolumesDisk(disk);
  const bytes = measured === undefined ? bytesMax : GROWTH * measured;
  return hosts.filter((host) => {
    if (host.peer === volume.mirror?.peer) return true;
    if (host.peer === mirrorOf(volume)?.peer) return !hasRefused(host, owned);
    const isComplete = host.mirrors?.[volume.id]?.ageSeconds !== undefined;
    return (isComplete && !hasRefused(host, owned)) || keepsReserve(host.disk, bytes);
  });
}

function hasRefused(host: PeerFacts | null, { volume }: Pick<OwnedVolume, 'volume'>): boolean {
  return host?.mirrors?.[volume.id]?.lacksRoom === true;
}

function obstacle(facts: PeerFacts | null): string | null {
  if (facts === null) return 'is not reachable';
  if (facts.draining) return 'is draining';
  const trouble = diskTrouble(facts.disk);
  return trouble && `has a disk that ${trouble}`;
}

function misfit(view: View, owned: OwnedVolume, host: PeerFacts): string | null {
  const isShared = tiedVolumes(view, owned).some(
    ({ app, volume }) => sharesFrom(view, app.id, volume.id).length > 0,
  );
  return misfitFor(tiedUsers(view, owned), host, isShared);
}

/** Why a host could not run these process types together. */
export function misfitFor(users: readonly User[], host: PeerFacts, isShared: boolean = false): string | null {
  if (host.runtimeDown !== undefined) return 'cannot start dynos';
  let needMiB = 0;
  for (const { app, type } of users) {
    const whole = currentSlug(app);
    if (whole == null) continue;
    const { arch, format, stack } = slugFor(whole, type);
    if (slugOn(app, slugFor(whole, type), host.arch) === null)
      return `is ${host.arch}, while "${app.name}" is built for ${arch}`;
    if (
      host.runtime !== 'docker' &&
      (isShared || format === 'image' || app.group !== null || isIsolated(app))
    )
      return `needs Docker to run "${app.name}"`;
    if (!runsStack(host, stack)) return `cannot run the stack ${stack}`;
    const lack = folderObstacle(host, containerRulesOf(app, type, whole));
    if (lack !== null) return lack;
    const size = app.formation.get(type)?.size;
    if (size === undefined) continue;
    needMiB +=
      quantityOf(app, type) * reservedBy({ size, ...ownLimitsOf(containerRulesOf(app, type, whole), size) });
  }
  const spareMiB = host.dynos.reduce((left, dyno) => left - reservedBy(dyno), host.capacity.memoryMiB);
  return needMiB > 0 && spareMiB < needMiB ? `has less than ${needMiB} MiB of free memory` : null;
}

function liveFacts(peers: Peers, peer: PeerId): PeerFacts | null {
  return peers.find((each) => each.peer === peer && each.verdict === 'alive')?.facts ?? null;
}
