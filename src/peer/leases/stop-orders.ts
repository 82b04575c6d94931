/*
 * A takeover by command skips the lease and the vote, so it stops the old writer directly:
 *
 * 1. The host that takes over sends an order to the old host's router, which outlives its agent.
 * 2. That router stores the order, kills the dynos on those volumes, and answers once they have exited.
 * 3. The order binds every later agent of that host, which runs nothing on the volumes while its ledger says that they
 *    are its own. The order ends once its sender has finished, and both ledgers agree. If the sender died halfway, only
 *    a person can end it, because the volumes may have moved.
 * 4. A router that was out of reach is asked again while its agent stays silent. If both hosts then run a volume, the
 *    one on the replaced copy stops (`planMeeting`). The new host's router asks too, because both agents may be away.
 */
import { volumesById } from '../../data/live-copies/held-mirrors.ts';
import type { SlotVolume } from '../../dynos/placement/types.ts';
import { verdictOf } from '../../hosts/membership/membership.ts';
import type { PeerId, VolumeId } from '../../ids.ts';
import type { View } from '../../ledger/view.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import {
  isInScope,
  type Folder,
  type Resident,
  type StopOrder,
  type Rivals,
} from '../../network/routing/stop-request.ts';
import type { PeerState } from '../state.ts';
import { valuesWhere } from '../../lib/collections/from-values.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { lastRouterPlaces } from '../routes/reach.ts';
import type { Member } from '../../ledger/cluster/cluster-types.ts';

/** How long the members try to tell a host of its removal. */
const DISMISSAL_MS = 24 * 3_600_000;
/** How long a host that has taken a volume over looks for a second writer on a removed one. */
const RIVALRY_MS = 30 * DISMISSAL_MS;

const appsWithTakeovers = valuesWhere(({ volumes }: App) =>
  volumes.values().some(({ overruled }) => overruled !== undefined),
);

/** What the sender of an order says about its takeovers. */
export type SenderReport = {
  readonly isTakingOver: boolean;
  /** The volumes that its ledger places on the host that asks. */
  readonly yours: readonly string[];
};

export function residentsOf({ dynos, oneOffMounts }: PeerState): Readonly<Record<string, Resident>> {
  const found: Record<string, Resident> = {};
  for (const { dyno, slot, state, replica } of dynos.values()) {
    const epoch = replica?.role === 'primary' ? replica.epoch : 0;
    const role = slot.isSeat === true || replica !== undefined ? { epoch } : {};
    if (state.tag !== 'crashed') found[dyno] = { app: slot.app, folders: foldersOf(slot.volumes, role) };
  }
  for (const [dyno, mounts] of oneOffMounts) found[dyno] = { folders: foldersOf(mounts) };
  return found;
}

export function writtenBy(view: View, peer: PeerId): readonly OwnedVolume[] {
  return [...view.apps.values()].flatMap((app) =>
    [...app.volumes.values()].flatMap((volume) =>
      !app.destroyed && writerOf(volume) === peer ? { app, volume } : [],
    ),
  );
}

/** The volumes that this peer would run without the order. */
export function boundBy({ fold, self }: PeerState, order: StopOrder): readonly OwnedVolume[] {
  return writtenBy(fold.view, self).filter(({ volume }) => isInScope(order.volumes, [{ volume: volume.id }]));
}

/** The `SlotVolume.stopped` text of a volume that an order binds, or null. */
export function whyBound(
  { stopOrders, fold, self }: PeerState,
  mount: Pick<Folder, 'volume'>,
): string | null {
  const order = stopOrders.find(({ volumes }) => isInScope(volumes, [mount]));
  if (order === undefined || volumesById(fold.view.apps).get(mount.volume)?.place.peer !== self) return null;
  const host = fold.view.members.get(order.by)?.name ?? order.by;
  return `was stopped for a takeover by "${host}", and waits to hear from that host. If it is dead, run \`kith peers:recover ${host}\``;
}

/** Whether the cluster has gone on without one of these local folders. A removed host is not told, and must assume so. */
export function isOverruled({ fold: { view }, self }: PeerState, mounts: readonly Folder[]): boolean {
  if (view.members.get(self)?.state === 'removed') return true;
  return mounts.some(({ volume: id, copy }) => {
    const volume = volumesById(view.apps).get(id);
    if (volume?.overruled?.includes(copy) !== true) return false;
    return copy !== (volume.roles?.primary ?? volume.place).copy && copy !== volume.roles?.follower?.copy;
  });
}

export function underOrders(state: PeerState, mounts: readonly SlotVolume[]): readonly SlotVolume[] {
  return mounts.map((mount) => ({
    ...mount,
    stopped: mount.stopped ?? (mount.peer === state.self ? whyBound(state, mount) : null),
  }));
}

/** @param report null if the sender has not answered since the order arrived */
export function hasEnded(state: PeerState, order: StopOrder, report: SenderReport | null): boolean {
  const { members } = state.fold.view;
  if ([order.by, state.self].some((peer) => members.get(peer)?.state !== 'member')) return true;
  if (report === null || report.isTakingOver) return false;
  return boundBy(state, order).every(({ volume }) => report.yours.includes(volume.id));
}

/** The hosts whose routers are worth asking, because they may run what this host or its cluster has taken over. */
export function hostsToMeet(state: PeerState, wallMs: number): readonly PeerId[] {
  const absent = absentHosts(state);
  const isWriter = absent.length > 0 && writtenBy(state.fold.view, state.self).length > 0;
  return absent.flatMap((host) =>
    (host.state === 'removed' ? Math.abs(wallMs - host.since.ms) < DISMISSAL_MS : isWriter) ? host.peer : [],
  );
}

export function rivalsOf(state: PeerState): { readonly rivals?: Rivals } {
  const folders = appsWithTakeovers(state.fold.view.apps)
    .flatMap(({ volumes, destroyed }) => (destroyed ? [] : [...volumes.values()]))
    .filter((volume) => writerOf(volume) === state.self)
    .flatMap(({ id, overruled = [] }) => overruled.map((copy) => ({ volume: id, copy })))
    .filter((folder) => isOverruled(state, [folder]));
  const hosts = (folders.length === 0 ? [] : absentHosts(state)).map((host) => ({
    peer: host.peer,
    places: lastRouterPlaces(state, host.peer),
    ...(host.state === 'removed' && { until: host.since.ms + RIVALRY_MS }),
  }));
  return hosts.length === 0 ? {} : { rivals: { hosts, folders } };
}

function absentHosts({ fold: { view }, membership, self, facts }: PeerState): readonly Member[] {
  if (view.members.get(self)?.state !== 'member') return [];
  // A host that boots must look before it starts dynos, which is before a silent host counts as down.
  const isSilent = (peer: PeerId): boolean => verdictOf(membership, peer) === 'down' || !facts.has(peer);
  return [...view.members.values()].filter(
    ({ peer, state }) => peer !== self && (state === 'removed' || isSilent(peer)),
  );
}

/**
 * Decides where to stop the volumes that both this host and a silent one run.
 * @param theirs the folders that the silent host's dynos use
 */
export function planMeeting(
  state: PeerState,
  theirs: readonly Folder[],
): { readonly there: readonly VolumeId[]; readonly here: readonly VolumeId[] } {
  const [there, here]: [VolumeId[], VolumeId[]] = [[], []];
  for (const { app, volume } of writtenBy(state.fold.view, state.self)) {
    const { copy, epoch = Infinity } = theirs.find((folder) => folder.volume === volume.id) ?? {};
    if (copy === undefined) continue;
    const isFollower = [volume.roles?.follower?.copy, volume.roles?.former?.copy].includes(copy);
    // A database's follower, or a primary from before a failover, can acknowledge no write.
    const hasTakenOver = epoch > (volume.roles?.epoch ?? 0) && !(isFollower && epoch === Infinity);
    const isReplaced =
      copy === volume.from?.copy ||
      volume.overruled?.includes(copy) === true ||
      state.fold.state.apps.get(app.id)?.volumes.get(volume.id)?.ready.has(copy) === true;
    if (isReplaced && !isFollower) there.push(volume.id);
    else if (hasTakenOver && whyBound(state, { volume: volume.id }) === null) here.push(volume.id);
  }
  return { there, here };
}

function foldersOf(mounts: readonly Folder[], role: Pick<Folder, 'epoch'> = {}): readonly Folder[] {
  return mounts.map(({ volume, copy }) => ({ volume, copy, ...role }));
}
