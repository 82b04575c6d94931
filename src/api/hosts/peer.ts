import { notFound, PlatformError } from '../../errors.ts';
import { reservedBy, unreservedIn } from '../../lib/limits/memory-use.ts';
import type { PeerFacts, Verdict } from '../../facts.ts';
import type { AppId, PeerId } from '../../ids.ts';
import type { Member } from '../../ledger/cluster/cluster-types.ts';
import type { View } from '../../ledger/view.ts';
import { mountedBy } from '../../ledger/volumes/shares.ts';
import { volumesAt } from '../../ledger/volumes/volumes-at.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { leavingAddresses } from '../addresses/address.ts';
import { isBareName, type PeerRef, peerRef } from '../peer-names.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { unfinishedRecoveries } from '../../ledger/volumes/recovery.ts';
import { leavingVolumes, stayingDynos, type StayingDyno } from './staying-dynos.ts';
import { type PeerMirrors, peerMirrors, type PeerVolume, peerVolume } from '../data/peer-volumes.ts';
import { withoutTestDynos } from '../../lib/reports/dynos-by-app.ts';

/**
 * A member as `kith peers` shows it. Self-reported fields are null until the peer has been heard from. Live
 * measurements are also null while it is down.
 */
export type PeerResource = PeerMirrors & {
  readonly id: string;
  readonly name: string;
  /** Whether this is the responding peer. */
  readonly self: boolean;
  /** Only a removed peer reports `removed`, about itself. It reports all others as `unknown`. */
  readonly state: Verdict | 'unknown' | 'removed';
  readonly version: string | null;
  /** The version of its data and protocols: see docs/internals/formats.md. */
  readonly format: number | null;
  readonly arch: string | null;
  readonly runtime: string | null;
  readonly isolation: string | null;
  /** Absent if containers can use none. */
  readonly gpus?: number;
  /** Why the peer cannot start dynos, or null if it can. */
  readonly runtime_down: string | null;
  readonly addresses: {
    readonly mesh: readonly string[];
    readonly api: string | null;
    readonly http: string | null;
  };
  /** The cluster's ports for apps that the peer listens on. Absent until it has been heard from. */
  readonly web_ports?: readonly number[];
  /** 1-minute load average. */
  readonly load: number | null;
  readonly cpus: number | null;
  readonly memory_mib: number | null;
  /** Memory reserved for its dynos. */
  readonly memory_used_mib: number | null;
  /** What its unsized dynos use beyond their reservations. */
  readonly memory_unreserved_mib: number | null;
  /** Memory in use by all processes on the host. */
  readonly memory_in_use_mib: number | null;
  /** The disk of the data directory. */
  readonly disk: {
    readonly free_mib: number;
    readonly total_mib: number;
    /** `full` or `read-only` if the disk cannot be written to. */
    readonly trouble: string | null;
  } | null;
  /** The number of dynos, including one-offs. */
  readonly dynos: number;
  /** The names of those dynos, sorted by app. */
  readonly running: readonly { readonly app: string; readonly dyno: string }[];
  /** Dynos that no other peer can take over, because their volume is on this peer. */
  readonly staying: readonly StayingDyno[];
  /** During a drain, the number of volumes that have yet to move. Absent if there are none. */
  readonly leaving_volumes?: number;
  /** Other dynos that stay, because they are pinned to this peer. Absent if there are none. */
  readonly pinned?: PeerResource['running'];
  /** Volumes that would be lost with this peer, unless they have a second copy. */
  readonly volumes: readonly PeerVolume[];
  /** Volumes that were taken from this peer, and whose recovery is not finished. Absent if there are none. */
  readonly recovering?: PeerResource['volumes'];
  /** Its volumes of apps in the trash. Absent if there are none. */
  readonly trashed_volumes?: PeerResource['volumes'];
  readonly draining: boolean;
  /** Floating addresses that another peer is about to take from this one. Absent if there are none. */
  readonly leaving_addresses?: readonly string[];
  /** Members that this peer reaches only through a relay, each with its relay. */
  readonly relayed: readonly { readonly peer: PeerRef; readonly through: PeerRef }[];
  readonly labels: Readonly<Record<string, string>>;
  /** When it became a member, or was removed. */
  readonly since: string;
};

/** All members, sorted by name. */
export function peerResources(
  view: View,
  statuses: readonly PeerStatus[],
  self: PeerId,
): readonly PeerResource[] {
  const byPeer = new Map(statuses.map((status) => [status.peer, status]));
  return [...view.members.values()]
    .filter((member) => member.state === 'member' || member.peer === self)
    .map((member): PeerResource => {
      const resource = peerResource(view, statuses, member, byPeer.get(member.peer), self);
      const leaving = leavingAddresses(view, statuses, member.peer);
      return leaving.length === 0 ? resource : { ...resource, leaving_addresses: leaving };
    })
    .sort((a, b) => (a.name === b.name ? (a.id < b.id ? -1 : 1) : a.name < b.name ? -1 : 1));
}

/**
 * Finds a member by id, display name, or a unique prefix or suffix of its id. `~` is this peer.
 * @throws PlatformError `not_found`, or `invalid_params` if the name is ambiguous
 */
export function mustFindPeer(peers: readonly PeerResource[], name: string): PeerResource {
  const exact = peers.filter((peer) => peer.id === name || peer.name === name || (name === '~' && peer.self));
  const fitting =
    exact.length > 0
      ? exact
      : peers.filter((peer) => peer.id.startsWith(name) || peer.id.endsWith(name) || isBareName(name, peer));
  const [only] = fitting;
  if (only !== undefined && fitting.length === 1) return only;
  if (only === undefined) {
    throw notFound('peer', `Couldn't find the peer "${name}".`, 'List peers with `kith peers`');
  }
  throw new PlatformError('invalid_params', `"${name}" matches ${fitting.length} peers`, {
    hint: `Specify one by name or id: ${fitting.map((peer) => `${peer.name} (${peer.state}, ${peer.id})`).join(', ')}`,
  });
}

function peerResource(
  view: View,
  statuses: readonly PeerStatus[],
  member: Member,
  status: PeerStatus | undefined,
  self: PeerId,
): PeerResource {
  const facts = status?.facts ?? null;
  // A dead peer's usage is stale: other peers have taken over its dynos.
  const current =
    status?.verdict === 'down' || status?.verdict === 'gone' ? null : facts && withoutTestDynos(facts);
  const volumes = volumesAt(view, member.peer);
  const recovering = unfinishedRecoveries(view)
    .filter(({ volume }) => volume.ready && volume.from?.peer === member.peer)
    .map(({ app, volume }) => ({ app: app.name, name: volume.name }));
  const leaving = current?.draining === true ? leavingVolumes(view, statuses, volumes) : 0;
  return {
    id: member.peer,
    name: currentName(view, member.peer, facts),
    self: member.peer === self,
    state: stateOf(view, member, status, self),
    version: facts?.version ?? null,
    format: facts?.format ?? null,
    arch: facts?.arch ?? null,
    runtime: facts?.runtime ?? null,
    isolation: facts?.isolation ?? null,
    ...(facts?.gpus !== undefined && { gpus: facts.gpus }),
    runtime_down: facts?.runtimeDown ?? null,
    addresses: {
      mesh: facts?.addrs.mesh ?? [],
      api: facts?.addrs.api ?? null,
      http: facts?.addrs.http ?? null,
    },
    ...(facts === null ? {} : { web_ports: facts.webPorts }),
    load: current?.load ?? null,
    cpus: facts?.capacity.cpus ?? null,
    memory_mib: facts?.capacity.memoryMiB ?? null,
    memory_used_mib: current === null ? null : memoryUsedMiB(current),
    memory_unreserved_mib: current === null ? null : unreservedIn(current.dynos),
    memory_in_use_mib: current?.memoryUsedMiB ?? null,
    disk: diskOf(current?.disk),
    dynos: current === null ? 0 : current.dynos.length + current.oneOffs.length,
    running: current === null ? [] : runningAt(view, current),
    staying: current === null ? [] : stayingDynos(view, statuses, current, volumes),
    ...pinnedAt(view, current),
    ...(leaving > 0 && { leaving_volumes: leaving }),
    volumes: volumes.map((owned) => peerVolume(view, owned)),
    ...peerMirrors(view, statuses, member.peer),
    ...(recovering.length === 0 ? {} : { recovering }),
    draining: facts?.draining ?? false,
    relayed: relayedLinks(view, status),
    labels: facts?.labels ?? {},
    since: isoTime(member.since.ms),
  };
}

function pinnedAt(view: View, facts: PeerStatus['facts']): Pick<PeerResource, 'pinned'> {
  const pinned = (facts?.dynos ?? []).flatMap(({ app: id, type, index }) => {
    const app = view.apps.get(id);
    if (app === undefined || app.pins.get(type)?.peer !== facts?.peer) return [];
    return mountedBy(view, app, type).length > 0 ? [] : [{ app: app.name, dyno: `${type}.${index}` }];
  });
  return pinned.length === 0 ? {} : { pinned };
}

/** Empty unless the peer is alive, since its last report would be stale. */
function relayedLinks(view: View, status: PeerStatus | undefined): PeerResource['relayed'] {
  const relayed = status?.verdict === 'alive' ? (status.facts?.relayed ?? {}) : {};
  return Object.entries(relayed).map(([peer, through]) => ({
    peer: peerRef(view, peer as PeerId),
    through: peerRef(view, through),
  }));
}

function diskOf(disk: PeerFacts['disk']): PeerResource['disk'] {
  if (disk === undefined) return null;
  return { free_mib: disk.freeMiB, total_mib: disk.totalMiB, trouble: disk.trouble ?? null };
}

function runningAt(view: View, { dynos, oneOffs }: PeerFacts): PeerResource['running'] {
  const nameOf = (app: AppId): string => view.apps.get(app)?.name ?? app;
  return [
    ...dynos.map(({ app, type, index }) => ({ app: nameOf(app), dyno: `${type}.${index}` })),
    ...oneOffs.map(({ app, name }) => ({ app: nameOf(app), dyno: name })),
  ].sort((a, b) => (a.app === b.app ? (a.dyno < b.dyno ? -1 : 1) : a.app < b.app ? -1 : 1));
}

/** A host may have been renamed since it joined. */
export function currentName(view: View, peer: PeerId, facts: PeerFacts | null): string {
  return facts === null || facts.name === view.members.get(peer)?.name
    ? peerRef(view, peer).name
    : facts.name;
}

function stateOf(
  view: View,
  member: Member,
  status: PeerStatus | undefined,
  self: PeerId,
): PeerResource['state'] {
  if (view.members.get(self)?.state === 'removed') return member.peer === self ? 'removed' : 'unknown';
  return status?.verdict ?? (member.peer === self ? 'alive' : 'unknown');
}

function memoryUsedMiB(facts: PeerFacts): number {
  return [...facts.dynos, ...facts.oneOffs].reduce((sum, dyno) => sum + reservedBy(dyno), 0);
}
