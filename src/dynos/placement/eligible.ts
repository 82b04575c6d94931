import { dataDiskTrouble } from '../../lib/limits/disk-need.ts';
import { CONTAINER_STACK, DEFAULT_STACK, runsStack } from '../../stacks.ts';
import type { ClusterSnapshot } from './cluster-snapshot.ts';
import { unmetNeed } from './host-needs.ts';
import { neededMiB, roomMiB } from './room.ts';
import { folderObstacle, hasLostFolder } from '../../lib/reports/folder-state.ts';
import { boundTo } from './wanted.ts';
import { hasPortsTaken, sidecarsOf } from './shared-networks.ts';
import type { PlacementPeer, SlotPin, SlotVolume, Unplaced, WantedSlot } from './types.ts';
import { slotOn } from './slot-on.ts';

/** Why a peer cannot take a slot. */
export type Obstacle = 'away' | 'draining' | 'runtime' | Misfit | 'ports' | 'room' | 'space';
export type Misfit = 'pin' | 'volume' | 'arch' | 'format' | 'stack' | 'need' | 'folder' | 'sidecar' | 'disk';

const NETWORK_OBSTACLES = {
  ports: 'already runs a dyno of this type on the same ports',
  sidecar: 'cannot run a dyno that shares its network (check the volumes, folders and pin of that dyno)',
};

/** Null if the peer can take the slot. Not checked when a peer replaces a dyno that it already runs. */
export function obstacleOf(
  snapshot: ClusterSnapshot,
  peer: PlacementPeer,
  slot: WantedSlot,
): Obstacle | null {
  if (peer.verdict !== 'alive') return 'away';
  // A draining peer still takes slots that are bound to it, because no other peer can run them.
  if (peer.facts.draining && boundTo(slot) !== peer.facts.peer) return 'draining';
  if (peer.facts.runtimeDown !== undefined) return 'runtime';
  const misfit = misfitOf(peer, slot);
  if (misfit !== null) return misfit;
  if (hasPortsTaken(snapshot, peer, slot)) return 'ports';
  if (folderObstacle(peer.facts, slot.container) !== null) return 'folder';
  if (lacksSpace(peer.facts, slotOn(slot, peer.facts.arch))) return 'space';
  return roomMiB(snapshot, peer, slot) < neededMiB(snapshot, slot) ? 'room' : null;
}

/** Whether the slug would not fit on the peer's disk. A peer that reports no disk usage is assumed to have space. */
function lacksSpace({ disk, blobs }: PlacementPeer['facts'], { slug, diskMiB }: WantedSlot): boolean {
  return disk !== undefined && disk.freeMiB < diskMiB && !blobs.includes(slug);
}

/** Why the peer cannot run the slot's current release at all, even if it runs an earlier one; null if it can. */
export function misfitOf({ facts }: Pick<PlacementPeer, 'facts'>, slot: WantedSlot): Misfit | null {
  if (slot.pin !== undefined && slot.pin.peer !== facts.peer) return 'pin';
  if (slot.volumes.some(({ peer }) => peer !== facts.peer)) return 'volume';
  if (slot.arch !== 'any' && slotOn(slot, facts.arch).arch !== facts.arch) return 'arch';
  if (facts.runtime !== 'docker' && dockerNeed(slot) !== null) return 'format';
  if (!runsStack(facts, stackOf(slot))) return 'stack';
  if (unmetNeed(facts, slot.container) !== null) return 'need';
  if (sidecarsOf(slot).some((sidecar) => misfitOf({ facts }, sidecar) !== null)) return 'sidecar';
  if (hasLostFolder(facts, slot.container)) return 'folder';
  // Disk trouble affects dynos too. A dyno with a volume or pin stays, because it cannot run anywhere else.
  return boundTo(slot) === undefined && dataDiskTrouble(facts.disk) !== null ? 'disk' : null;
}

function stackOf({ stack, format }: WantedSlot): string {
  return stack ?? (format === 'image' ? CONTAINER_STACK : DEFAULT_STACK.name);
}

/** The first of a slot's volumes whose dynos must not run now. */
export function stoppedVolume({ volumes }: WantedSlot): SlotVolume | undefined {
  return volumes.find(({ stopped }) => stopped !== null);
}

/** Explains why a slot cannot run on the peer that has its volume. No other peer ever takes such a slot. */
function explainVolume(snapshot: ClusterSnapshot, slot: WantedSlot, volume: SlotVolume): string {
  const { name, peer: id } = volume;
  const elsewhere = slot.volumes.find(({ peer }) => peer !== id);
  if (elsewhere !== undefined) {
    return `Its volumes "${name}" and "${elsewhere.name}" are on different hosts: move or unmount one`;
  }
  const peer = snapshot.byId.get(id);
  const host = peer?.facts.name ?? volume.host ?? id;
  const waits = `Waiting for its volume "${name}" on "${host}"`;
  if (peer === undefined || obstacleOf(snapshot, peer, slot) === 'away') {
    if (slot.isSeat === true) return `${waits}, which is not reachable`;
    // The right step depends on the majority and on the host's router, which only `doctor` asks.
    return `${waits}, which is not reachable. For the next step, run \`kith doctor\``;
  }
  return (
    explainHost(snapshot, slot, peer, waits) ?? `Keeps crashing on "${host}", which has its volume "${name}"`
  );
}

function explainPin(snapshot: ClusterSnapshot, slot: WantedSlot, pin: SlotPin): string {
  const pinned = `Pinned to "${pin.name}"`;
  if (pin.isRemoved) return `${pinned}, which was removed from the cluster`;
  const elsewhere = slot.volumes.find(({ peer }) => peer !== pin.peer);
  if (elsewhere !== undefined) return `${pinned}, but its volume "${elsewhere.name}" is on another host`;
  return (
    explainHost(snapshot, slot, snapshot.byId.get(pin.peer), pinned) ?? `${pinned}, where it keeps crashing`
  );
}

/** Completes `waits` with the obstacle at the slot's only peer. Null if there is none, so the dyno has failed there. */
function explainHost(
  snapshot: ClusterSnapshot,
  slot: WantedSlot,
  peer: PlacementPeer | undefined,
  waits: string,
): string | null {
  const obstacle = peer === undefined ? 'away' : obstacleOf(snapshot, peer, slot);
  switch (obstacle) {
    case 'away':
      return `${waits}, which is not reachable`;
    case 'runtime':
      return `${waits}, which cannot run it: ${peer?.facts.runtimeDown}`;
    case 'arch':
      return `${waits}, which is ${peer?.facts.arch} while the slug is ${slot.arch}`;
    case 'format':
      return `${waits}, which needs Docker to ${dockerNeed(slot)}`;
    case 'stack':
      return `${waits}, which cannot run the stack ${stackOf(slot)}`;
    case 'ports':
    case 'sidecar':
      return `${waits}, which ${NETWORK_OBSTACLES[obstacle]}`;
    case 'need':
      return `${waits}, which ${peer && unmetNeed(peer.facts, slot.container)}`;
    case 'folder':
      return `${waits}, which ${folderObstacle(peer?.facts ?? {}, slot.container) ?? 'lacks a folder'}`;
    case 'space':
      return `${waits}, which has less than ${slot.diskMiB} MiB of free disk space`;
    case 'room':
      return `${waits}, which has less than ${slot.memoryMiB} MiB of free memory`;
    default:
      return null;
  }
}

/** Why no peer can take a slot. */
export function unplacedSlot(snapshot: ClusterSnapshot, slot: WantedSlot): Unplaced {
  const bound = boundTo(slot);
  const blocked = snapshot.peers.filter(
    (each) => (bound === undefined || bound === each.facts.peer) && obstacleOf(snapshot, each, slot) !== null,
  );
  const peers = bound === undefined ? blocked.map(({ facts }) => facts.peer) : [bound];
  const found = { slot: slot.slot, reason: explainUnplaced(snapshot, slot), peers };
  if (slot.pin !== undefined) return { ...found, tag: 'pinned' };
  if (blocked.some((each) => obstacleOf(snapshot, each, slot) === 'folder'))
    return { ...found, tag: 'folder' };
  return { ...found, tag: slot.volumes.length > 0 ? 'volume' : 'no-host' };
}

/** Explains why no peer can take a slot: `No peer can run it: 2 are draining, 1 is not reachable`. */
export function explainUnplaced(snapshot: ClusterSnapshot, slot: WantedSlot): string {
  if (slot.pin !== undefined) return explainPin(snapshot, slot, slot.pin);
  const [volume] = slot.volumes;
  if (volume !== undefined) return explainVolume(snapshot, slot, volume);
  const by = Map.groupBy(snapshot.peers, (peer) => obstacleOf(snapshot, peer, slot));
  const parts: string[] = [];
  const noRoom = by.get('room') ?? [];
  const otherArch = by.get('arch') ?? [];
  if (noRoom.length > 0) {
    parts.push(
      `${have(noRoom.length)} less than ${neededMiB(snapshot, slot)} MiB of free memory (${mostRoom(snapshot, noRoom, slot)})`,
    );
  }
  if (otherArch.length > 0) {
    const archs = [...new Set(otherArch.map(({ facts }) => facts.arch))].sort().join(', ');
    parts.push(`${are(otherArch.length)} ${archs} while the slug is ${slot.arch}`);
  }
  const withoutEngine = by.get('format')?.length ?? 0;
  if (withoutEngine > 0) parts.push(`${withoutEngine} cannot ${dockerNeed(slot)} without Docker`);
  const withoutStack = by.get('stack')?.length ?? 0;
  if (withoutStack > 0) parts.push(`${withoutStack} cannot run the stack ${stackOf(slot)}`);
  for (const obstacle of ['ports', 'sidecar'] as const)
    for (const { facts } of by.get(obstacle) ?? [])
      parts.push(`"${facts.name}" ${NETWORK_OBSTACLES[obstacle]}`);
  for (const { facts } of by.get('need') ?? [])
    parts.push(`"${facts.name}" ${unmetNeed(facts, slot.container)}`);
  for (const { facts } of by.get('disk') ?? [])
    parts.push(`the disk of "${facts.name}" ${dataDiskTrouble(facts.disk)}`);
  for (const { facts } of by.get('space') ?? [])
    parts.push(
      `the disk of "${facts.name}" has ${facts.disk?.freeMiB} MiB free, and ${slot.diskMiB} MiB are needed`,
    );
  for (const { facts } of by.get('folder') ?? [])
    parts.push(`"${facts.name}" ${folderObstacle(facts, slot.container) ?? 'lacks a folder'}`);
  for (const { facts } of by.get('runtime') ?? [])
    parts.push(`"${facts.name}" cannot start dynos: ${facts.runtimeDown}`);
  const draining = by.get('draining')?.length ?? 0;
  const away = by.get('away')?.length ?? 0;
  if (draining > 0) parts.push(`${are(draining)} draining`);
  if (away > 0) parts.push(`${are(away)} not reachable`);
  // If there are no obstacles, every eligible peer has already tried it.
  return parts.length === 0 ? 'It keeps crashing' : `No host can run it: ${parts.join(', ')}`;
}

function dockerNeed({ format, isInGroup, isIsolated, volumes }: WantedSlot): string | null {
  if (format === 'image') return 'run a container image';
  if (isInGroup === true) return 'provide service names';
  if (isIsolated === true) return 'isolate a copy';
  return volumes.some(({ isShared }) => isShared) ? 'share a volume' : null;
}

function mostRoom(snapshot: ClusterSnapshot, peers: readonly PlacementPeer[], slot: WantedSlot): string {
  const rooms = peers.map((peer) => ({ name: peer.facts.name, spare: roomMiB(snapshot, peer, slot) }));
  const best = rooms.reduce((a, b) => (b.spare > a.spare ? b : a));
  return `at most ${Math.max(0, best.spare)} MiB is free, on "${best.name}"`;
}

function have(count: number): string {
  return `${count} ${count === 1 ? 'has' : 'have'}`;
}

function are(count: number): string {
  return `${count} ${count === 1 ? 'is' : 'are'}`;
}
