import { ENGINES } from '../../lib/databases/engines.ts';
import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { copiesOf, isSaved } from '../../ledger/backups/copies.ts';
import type { RecordedCopy } from '../../ledger/backups/copy-types.ts';
import { backupTargetText } from '../../ledger/backups/describe-backup.ts';
import type { View } from '../../ledger/view.ts';
import { holdersOf, writerOf } from '../../ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { appRef, liveApps } from '../app.ts';
import { peerRef } from '../peer-names.ts';
import type { WatchedServer } from '../servers/watched-servers.ts';
import { ownedVolumes } from '../data/volume.ts';
import { appLosses, appLossOf, wouldFailOver, type Scene } from './app-losses.ts';
import { hostCount } from './live-copy.ts';
import type { CopyElsewhere, DataLoss, HostLoss } from './loss-types.ts';
import { addonsOn } from '../../data/databases/redis/extra-servers.ts';
import { isApartFromHost, mediumOfCopy } from '../../ledger/backups/media.ts';
import { whyVanished } from '../data/why-vanished.ts';

/**
 * Answers "what do I lose if this host dies now?" for each running host, sorted by name. Apps that would keep serving
 * are left out. A live copy on an unreachable host does not count, because only that host knows whether it is complete.
 * @param now wall ms
 */
export function hostLosses(
  view: View,
  peers: readonly PeerStatus[],
  servers: readonly WatchedServer[],
  now: number,
): readonly HostLoss[] {
  const scene = sceneOf(view, peers, servers, now);
  const { running } = scene;
  const volumes = Map.groupBy(
    ownedVolumes(view),
    ({ volume }) => holdersOf(volume).find(({ peer }) => running.some((each) => each.peer === peer))?.peer,
  );
  const apps = Map.groupBy(
    liveApps(view).flatMap((app) => [...appLosses(scene, app)].map(([peer, why]) => ({ peer, app, why }))),
    ({ peer }) => peer,
  );
  return running
    .map(({ peer }) => ({
      peer: peerRef(view, peer),
      ...(scene.hosts === 1 && { only_host: true }),
      apps: (apps.get(peer) ?? []).map(({ app, why }) => appLossOf(scene, app, why, (host) => host === peer)),
      data: (volumes.get(peer) ?? []).flatMap((owned) => dataIn(scene, owned, peer)),
    }))
    .sort((a, b) => (a.peer.name < b.peer.name ? -1 : 1));
}

export function sceneOf(
  view: View,
  peers: readonly PeerStatus[],
  servers: readonly WatchedServer[],
  now: number,
): Scene {
  const running = peers.filter(
    ({ peer, verdict }) =>
      (verdict === 'alive' || verdict === 'restarting') && view.members.get(peer)?.state === 'member',
  );
  return { view, peers, servers, now, running, hosts: hostCount(view) };
}

/** A server's volume is listed as its databases, because each may have its own dumps. */
function dataIn(scene: Scene, owned: OwnedVolume, host: PeerId): readonly DataLoss[] {
  const { view, servers } = scene;
  const { app, volume } = owned;
  const { id, name } = volume;
  const server = servers.find((each) => each.volume.id === id);
  const copies = usableCopies(scene, owned);
  const common =
    host === writerOf(volume)
      ? { volume: id, fails_over: wouldFailOver(scene, owned) }
      : { volume: id, fails_over: false, writer_away: true };
  const newest = (all: readonly RecordedCopy[], since: number): CopyElsewhere | null =>
    newestElsewhere(
      scene,
      host,
      all.filter((copy) => !isSaved(copy) || copy.at >= since),
    );
  if (server === undefined)
    return [
      { type: 'volume', id, name, app: appRef(app), ...common, copy: newest(copies, volume.createdAt) },
    ];
  return addonsOn(view, ENGINES[server.engine].provider, app.id).map((addon) => ({
    type: 'database',
    id: addon.id,
    name: addon.name,
    app: appRef(view.apps.get(addon.app) ?? app),
    ...common,
    copy: newest(
      [...copies, ...copiesOf(view, { type: 'database', app: addon.app, addon: addon.id }, scene)],
      addon.createdAt,
    ),
  }));
}

export function usableCopies(scene: Scene, owned: OwnedVolume): readonly RecordedCopy[] {
  const { app, volume } = owned;
  const server = scene.servers.find((each) => each.volume.id === volume.id);
  return copiesOf(scene.view, { type: 'volume', app: app.id, name: volume.name }, scene).filter((copy) =>
    isUsable(scene.view, owned, server, copy),
  );
}

/** Whether the copy is known to be complete. */
function isUsable(
  view: View,
  { app }: OwnedVolume,
  server: WatchedServer | undefined,
  copy: RecordedCopy,
): boolean {
  if (copy.kind === 'scheduled') return copy.mayLack !== true;
  if (copy.kind === 'follower') return copy.at !== null && server?.status.follower?.state !== 'unreachable';
  if (copy.kind !== 'history') return copy.at !== null;
  const history = view.histories.get(app.id);
  return history?.problem === null && history.stores[0]?.target === copy.location;
}

/** Prefers a copy that can be read now. A working history ranks next to a follower. */
function newestElsewhere(
  { view, peers, running, now }: Scene,
  host: PeerId,
  copies: readonly RecordedCopy[],
): CopyElsewhere | null {
  const found = copies.flatMap((copy): readonly CopyElsewhere[] => {
    const { peer, at } = copy;
    if (copy.kind === 'trash' || (peer === host && !isApartFromHost(mediumOfCopy(copy)))) return [];
    if (peer !== null && view.members.get(peer)?.state !== 'member') return [];
    if (whyVanished(view, peers, copy) !== null) return [];
    return [
      {
        kind: isSaved(copy) ? 'backup' : copy.kind,
        location: backupTargetText(view, copy.location),
        age_seconds: at === null ? null : Math.max(0, Math.ceil((now - at) / 1_000)),
        reachable: peer === null || running.some((each) => each.peer === peer),
      },
    ];
  });
  const age = ({ age_seconds: seconds }: CopyElsewhere): number => seconds ?? 1;
  return found.sort((a, b) => Number(b.reachable) - Number(a.reachable) || age(a) - age(b))[0] ?? null;
}
