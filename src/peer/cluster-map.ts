/*
 * The dashboard's map. It predicts nothing itself: each wait comes from the part that decides it.
 * What has moved needs no record, because the last facts of a lost host still list what it ran.
 */
import { ENGINES, replicates } from '../lib/databases/engines.ts';
import type { Claim, Unplaced, WantedSlot } from '../dynos/placement/types.ts';
import { boundTo, wantedSlots } from '../dynos/placement/wanted.ts';
import type { DynoFact, PeerFacts } from '../facts.ts';
import type { AppId, PeerId } from '../ids.ts';
import type { PeerStatus } from '../interfaces/local-peer.ts';
import type { App } from '../ledger/apps/app-types.ts';
import { writerOf } from '../ledger/volumes/holders.ts';
import type { OwnedVolume } from '../ledger/volumes/tied-volumes.ts';
import { isTestDyno } from '../lib/names/test-dyno.ts';
import { dynosByApp } from '../lib/reports/dynos-by-app.ts';
import { reportedSleep } from '../lib/reports/reported-sleep.ts';
import { nameApp } from '../lib/text/name-app.ts';
import { whyCutOff, type OwnSight } from '../monitoring/problems/sight.ts';
import { forecastOf } from '../monitoring/problems/takeover-forecast.ts';
import { holderOf } from '../network/floating/holders.ts';
import { addressResource } from '../api/addresses/address.ts';
import { volumesOf } from '../api/data/volume.ts';
import { isJoining } from '../api/hosts/joining.ts';
import { peerResources, type PeerResource } from '../api/hosts/peer.ts';
import { isInSyncNow } from '../api/servers/describe-server.ts';
import type { WatchedServer } from '../api/servers/watched-servers.ts';
import { liveCopyOf } from '../api/survival/live-copy.ts';
import type { MapHost, MapItem, MapResource, MapWait } from '../api/monitoring/map-types.ts';

export type MapSight = Pick<OwnSight, 'self' | 'view' | 'statuses' | 'unplaced' | 'servers' | 'now'> & {
  readonly monoMs: number;
  /** The apps that the caller may view. */
  readonly apps: readonly App[];
  readonly seesCluster: boolean;
};

type Scene = MapSight & { readonly byPeer: ReadonlyMap<PeerId, PeerStatus> };
type Place = Pick<MapItem, 'host' | 'state' | 'wait'>;

const DYNO_STATES: Readonly<Record<DynoFact['phase'], MapItem['state']>> = {
  fetching: 'starting',
  starting: 'starting',
  up: 'up',
  draining: 'starting',
  stopping: 'starting',
  crashed: 'crashed',
};
const COPY_STATES = {
  waiting: 'copying',
  copying: 'copying',
  current: 'up',
  stale: 'behind',
  unreachable: 'silent',
} as const;

export function clusterMap(sight: MapSight): MapResource {
  const { view, statuses, self, servers } = sight;
  const scene = { ...sight, byPeer: new Map(statuses.map((status) => [status.peer, status])) };
  const apps = sight.apps.filter(({ id }) => servers.every(({ app }) => app.id !== id));
  return {
    hosts: peerResources(view, statuses, self).map((peer) => hostOf(scene, peer)),
    items: [
      ...(sight.seesCluster ? addressItems(scene) : []),
      ...dynoItems(scene, apps),
      ...servers.flatMap((server) => databaseItems(scene, server)),
      ...apps.flatMap((app) => volumesOf(app).flatMap((volume) => volumeItems(scene, { app, volume }))),
    ],
    ...(whyCutOff(statuses) !== null && { is_cut_off: true }),
  };
}

function hostOf({ byPeer, now, monoMs }: Scene, peer: PeerResource): MapHost {
  const { id, name, self, draining, disk, memory_mib: total, memory_in_use_mib: used } = peer;
  const { heardAt, isRouterOn } = byPeer.get(id as PeerId) ?? {};
  return {
    id,
    name,
    state: isJoining(peer, now) ? 'joining' : peer.state,
    self,
    draining,
    memory:
      total === null || used === null ? null : { free_mib: Math.max(0, total - used), total_mib: total },
    disk: disk && { free_mib: disk.free_mib, total_mib: disk.total_mib },
    ...(heardAt !== undefined && { silent_seconds: Math.floor((monoMs - heardAt) / 1_000) }),
    ...(isRouterOn && { is_on: true }),
  };
}

/** A removed host is lost too. */
function isLost({ byPeer }: Scene, peer: PeerId): boolean {
  const verdict = byPeer.get(peer)?.verdict ?? 'gone';
  return verdict === 'down' || verdict === 'gone';
}

function lostFacts(scene: Scene): readonly PeerFacts[] {
  return scene.statuses.flatMap(({ peer, facts }) => (isLost(scene, peer) ? (facts ?? []) : []));
}

function at({ byPeer }: Scene, host: PeerId, state: MapItem['state']): Place {
  return { host, state: byPeer.get(host)?.verdict === 'alive' ? state : 'silent' };
}

function waiting({ byPeer }: Scene, host: PeerId | null, wait: MapWait): Place {
  return { host: host !== null && byPeer.has(host) ? host : null, state: 'waiting', wait };
}

function dynoItems(scene: Scene, apps: readonly App[]): readonly MapItem[] {
  const awake = new Map<AppId, App>(
    apps.flatMap((app) => (reportedSleep(app, scene.statuses) === null ? [[app.id, app]] : [])),
  );
  const claims = Map.groupBy(
    scene.statuses.flatMap(({ peer, facts }) => facts?.dynos.map((fact): Claim => ({ peer, fact })) ?? []),
    ({ fact }) => fact.slot,
  );
  const unplaced = new Map(scene.unplaced.map((each) => [each.slot, each]));
  return wantedSlots(scene.view).flatMap((slot): readonly MapItem[] => {
    const app = awake.get(slot.app);
    if (app === undefined || isTestDyno(slot)) return [];
    const all = (claims.get(slot.slot) ?? []).toSorted((a, b) => b.fact.claimedAt.ms - a.fact.claimedAt.ms);
    const live = all.filter(({ peer }) => !isLost(scene, peer));
    const from = all.find(({ peer }) => isLost(scene, peer))?.peer;
    const claim = live.find(({ fact }) => fact.phase === 'up') ?? live[0];
    const why = unplaced.get(slot.slot);
    const item = {
      id: slot.slot,
      kind: 'dyno',
      name: `${slot.type}.${slot.index}`,
      apps: [app.name],
    } as const;
    if (claim === undefined) {
      if (from === undefined && why === undefined) return [];
      return [{ ...item, ...waiting(scene, from ?? boundTo(slot) ?? null, dynoWait(scene, app, slot, why)) }];
    }
    const place =
      why?.tag === 'lease'
        ? waiting(scene, claim.peer, dynoWait(scene, app, slot, why))
        : at(scene, claim.peer, DYNO_STATES[claim.fact.phase]);
    return [{ ...item, ...place, ...(from !== undefined && { from }) }];
  });
}

function dynoWait(scene: Scene, app: App, slot: WantedSlot, why: Unplaced | undefined): MapWait {
  if (slot.pin?.isRemoved === false && isLost(scene, slot.pin.peer)) return { tag: 'pinned' };
  if (slot.volumes.some(({ peer }) => isLost(scene, peer))) return { tag: 'volume' };
  if (why === undefined) return { tag: 'placing' };
  if (why.heldUntil === undefined) return { tag: 'other', reason: nameApp(why.reason, app.name) };
  return { tag: 'grace', seconds: Math.max(1, Math.ceil((why.heldUntil - scene.monoMs) / 1_000)) };
}

function volumeItems(scene: Scene, owned: OwnedVolume): readonly MapItem[] {
  const { app, volume } = owned;
  const writer = writerOf(volume);
  const copy = liveCopyOf(scene.view, scene.statuses, owned);
  const holder = copy?.peer?.id as PeerId | undefined;
  const item = { id: volume.id, kind: 'volume', name: volume.name, apps: [app.name] } as const;
  // The record of a failover outlasts that outage, so it counts only if the host ran the app until it was lost.
  const from = lostFacts(scene).find(
    (facts) => facts.peer === volume.from?.peer && dynosByApp(facts).has(app.id),
  )?.peer;
  const place = isLost(scene, writer)
    ? waiting(scene, writer, volumeWait(scene, owned, holder))
    : at(scene, writer, volume.ready ? 'up' : 'starting');
  const original = { ...item, ...place, ...(from !== undefined && { from }) };
  if (copy === null || holder === undefined || !scene.byPeer.has(holder)) return [original];
  return [original, copyOf(item, at(scene, holder, COPY_STATES[copy.state]))];
}

function volumeWait({ view, statuses }: Scene, owned: OwnedVolume, to: PeerId | undefined): MapWait {
  const forecast = forecastOf(view, statuses, owned);
  if (forecast === null || to === undefined) return { tag: 'no_copy' };
  if (forecast.tag === 'time') return { tag: 'takeover', seconds: forecast.inMs / 1_000, to };
  return forecast.tag === 'agent' ? { tag: 'agent' } : { tag: 'command', to };
}

function databaseItems(scene: Scene, server: WatchedServer): readonly MapItem[] {
  const { app, volume, engine, status, users } = server;
  const apps = scene.apps.filter(({ id }) => users.some((user) => user.id === id)).map(({ name }) => name);
  if (apps.length === 0 && !scene.seesCluster) return [];
  const writer = writerOf(volume);
  const item = { id: volume.id, kind: 'database', name: ENGINES[engine].title, apps } as const;
  if (!replicates(engine) && (status.accepts_writes || isLost(scene, writer)))
    return volumeItems(scene, server).map((each) => ({ ...each, ...item, id: each.id }));
  const from = lostFacts(scene).find(
    (facts) =>
      facts.peer !== writer &&
      dynosByApp(facts)
        .get(app.id)
        ?.some(({ replica }) => replica?.role === 'primary'),
  )?.peer;
  // The reason may quote the server, which has the data of other apps too.
  const reason = (scene.seesCluster ? status.why_down : null) ?? 'It accepts no writes';
  const isUnknown = scene.byPeer.get(writer)?.verdict === 'unreachable';
  const place =
    status.accepts_writes || isUnknown
      ? at(scene, writer, 'up')
      : waiting(scene, writer, { tag: 'other', reason });
  const original = { ...item, ...place, ...(from !== undefined && { from }) };
  const { follower } = status;
  if (follower === null || !scene.byPeer.has(follower.peer.id as PeerId)) return [original];
  const isCurrent = isInSyncNow(follower) || (follower.in_sync && isLost(scene, writer));
  return [original, copyOf(item, at(scene, follower.peer.id as PeerId, isCurrent ? 'up' : 'behind'))];
}

function copyOf(item: Omit<MapItem, keyof Place>, place: Place): MapItem {
  return { ...item, ...place, id: `${item.id}/copy`, copy_of: item.id };
}

function addressItems(scene: Scene): readonly MapItem[] {
  return [...scene.view.addresses.values()].flatMap((floating): readonly MapItem[] => {
    const found = addressResource(scene.view, scene.statuses, floating);
    const { address, app, state, holder, standbys, other_networks: others = [] } = found;
    const item = { id: address, kind: 'address', name: address, apps: app ? [app.name] : [] } as const;
    const from = holderOf(lostFacts(scene), address);
    if (state === 'held' && holder !== null)
      return [
        { ...item, host: holder.id, state: 'up', ...(from !== null && { from }) },
        ...others.map(({ holder: { id } }): MapItem => ({
          ...item,
          id: `${address}/${id}`,
          host: id,
          state: 'up',
        })),
      ];
    const vacant: MapWait =
      standbys.length > 0 ? { tag: 'placing' } : { tag: 'other', reason: 'No running host can hold it' };
    const last = (holder?.id as PeerId | undefined) ?? from;
    return [{ ...item, ...waiting(scene, last, state === 'answering' ? { tag: 'answering' } : vacant) }];
  });
}
