/*
 * Data does not move back after a failover, so it gathers on the host that failed least. A spread prefers to swap data
 * with its current copy, which needs no room and no long transfer. To reach an emptier host, it moves volumes there. Such
 * a move hands over only once the new files are verified, and the live copy stays until it has a successor.
 */
import { replicates } from '../../lib/databases/engines.ts';
import { whyNotOn } from '../databases/follower-hosts.ts';
import type { PeerId } from '../../ids.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { tiedVolumes, type OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { misfitFor, tiedUsers, whyNotMirrorOn, whyNotRunOn, whyPinned } from '../live-copies/mirror-hosts.ts';
import { mirrorStatus } from '../../lib/reports/mirror-status.ts';
import { areNear, placesOf } from '../../hosts/nearness/places.ts';
import { isClock } from './failover-rules.ts';
import { Room } from './room.ts';
import { appRef } from '../../api/app.ts';
import { ownedVolumes } from '../../api/data/volume.ts';
import { peerRef } from '../../api/peer-names.ts';
import { serverCommand, serverKey } from '../../api/servers/engines.ts';
import type { WatchedServer } from '../../api/servers/watched-servers.ts';
import type { Scene } from '../../api/survival/app-losses.ts';
import { describeSubject } from '../../api/inventory/describe-data.ts';
import { holdingsOf, type Holding } from '../../api/inventory/holdings.ts';
import type { DataSizeResource, PlannedSwitch } from '../../api/inventory/inventory-types.ts';

/** What one app or group has on one host. Volumes that are mounted together appear once, because they move together. */
type Unit = readonly OwnedVolume[];
type Move = { readonly owned: OwnedVolume; readonly to: PeerId; readonly isSwap: boolean };

/** Empty unless one host writes more than two thirds of all units, and moves would even that out. */
export function planSpread(scene: Scene, sizes: readonly DataSizeResource[]): readonly PlannedSwitch[] {
  // A backup may be compressed, so its size says too little.
  const measured = new Map(sizes.filter(({ of }) => of === 'data').map(({ id, bytes }) => [id, bytes]));
  const room = new Room({ ...scene, bytesOf: ({ volume }) => measured.get(volume.id) ?? null });
  return planMoves(scene, room).map((move) => plannedSwitch(scene, move));
}

/** The volumes whose sizes `planSpread` needs. Measuring is slow, so there are none if swaps are enough. */
export function volumesToMeasure(scene: Scene): readonly Holding[] {
  const transfer = planMoves(scene, new Room({ ...scene, bytesOf: () => 0 })).find(({ isSwap }) => !isSwap);
  if (transfer === undefined) return [];
  const from = writerOf(transfer.owned.volume);
  return holdingsOf(scene).filter(
    ({ type, store }) => type === 'volume' && store !== null && writerOf(store.volume) === from,
  );
}

function planMoves(scene: Scene, room: Room): readonly Move[] {
  const byHost = unitsByHost(scene);
  const total = [...byHost.values()].flat().length;
  const [from, units = []] = byHost.entries().find(([, own]) => 3 * own.length > 2 * total) ?? [];
  if (from === undefined) return [];
  const loads = new Map(byHost.entries().map(([peer, own]) => [peer, own.length]));
  const loadOf = (peer: PeerId): number => loads.get(peer) ?? 0;
  const busiestTarget = (moves: readonly Move[]): number => Math.max(...moves.map(({ to }) => loadOf(to)));
  const transfers = (moves: readonly Move[]): number => moves.filter(({ isSwap }) => !isSwap).length;
  let options = units.flatMap((unit) => optionsOf(scene, unit));
  const planned: Move[] = [];
  while (options.length > 0) {
    options.sort((a, b) => busiestTarget(a) - busiestTarget(b) || transfers(a) - transfers(b));
    const moves = options.shift() ?? [];
    if (loadOf(from) - busiestTarget(moves) < 2) break;
    if (!fitTogether(scene, room, [...planned, ...moves])) continue;
    planned.push(...moves);
    options = options.filter(([first]) => first?.owned !== moves[0]?.owned);
    loads.set(from, loadOf(from) - 1);
    for (const peer of new Set(moves.map(({ to }) => to))) loads.set(peer, loadOf(peer) + 1);
  }
  return planned;
}

function unitsByHost({ view }: Scene): ReadonlyMap<PeerId, readonly Unit[]> {
  const leaders = ownedVolumes(view)
    .filter((owned) => tiedVolumes(view, owned)[0]?.volume.id === owned.volume.id)
    .sort((a, b) => a.app.name.localeCompare(b.app.name));
  return new Map(
    Map.groupBy(leaders, ({ volume }) => writerOf(volume))
      .entries()
      .map(([peer, own]) => [peer, [...Map.groupBy(own, ({ app }) => app.group?.id ?? app.id).values()]]),
  );
}

/** The ways in which the whole unit can leave: each part to its copy, or all parts to one host. */
function optionsOf(scene: Scene, unit: Unit): readonly (readonly Move[])[] {
  const possible = unit.flatMap((owned) =>
    movesOf(scene, owned).filter(({ to }) => areAlike(scene, writerOf(owned.volume), to)),
  );
  return [possible.filter(({ isSwap }) => isSwap), ...Map.groupBy(possible, ({ to }) => to).values()].filter(
    (moves) => moves.length === unit.length,
  );
}

function movesOf(scene: Scene, owned: OwnedVolume): readonly Move[] {
  const { view, peers } = scene;
  const server = serverOf(scene, owned);
  if (server !== undefined) {
    const to = followerTarget(scene, server);
    return to === null ? [] : [{ owned, to, isSwap: true }];
  }
  if (!mayLeave(scene, owned)) return [];
  const holders = tiedVolumes(view, owned).map(({ volume }) => mirrorStatus(peers, volume)?.peer);
  return peers
    .filter(
      ({ peer }) =>
        (whyNotMirrorOn(view, peers, owned, peer) ?? whyNotRunOn(view, peers, owned, peer)) === null,
    )
    .map(({ peer: to }) => ({ owned, to, isSwap: holders.every((holder) => holder === to) }));
}

/** A volume without a live copy stays, because it could end up on the disk that has its only backups. */
function mayLeave({ view, peers }: Scene, owned: OwnedVolume): boolean {
  const areSound = tiedVolumes(view, owned).every(({ volume }) => {
    const status = mirrorStatus(peers, volume);
    return (
      volume.ready &&
      volume.hold === null &&
      status?.problem === null &&
      status.isCurrent &&
      !status.isDamaged
    );
  });
  // A privilege, such as the host's network or its Docker socket, means something else on another host.
  const needsHost = tiedUsers(view, owned)
    .flatMap(({ app, type }) => app.containers.get(type)?.privileges ?? [])
    .some((each) => each.kind !== 'capability' && each.kind !== 'sysctl' && !isClock(each));
  return areSound && !needsHost && whyPinned(view, owned) === null;
}

function followerTarget({ view, peers }: Scene, server: WatchedServer): PeerId | null {
  const { accepts_writes: isUp, follower } = server.status;
  if (!isUp || follower?.in_sync !== true || follower.problem !== null) return null;
  const to = follower.peer.id as PeerId;
  return whyNotOn(view, peers, server, to) === null ? to : null;
}

/** A distant host would slow the app down, and some databases cannot change their architecture. */
function areAlike({ peers }: Scene, from: PeerId, to: PeerId): boolean {
  const [a, b] = [from, to].map(
    (id) => peers.find(({ peer, verdict }) => peer === id && verdict === 'alive')?.facts,
  );
  return a != null && a.arch === b?.arch && areNear(placesOf(peers), from, to);
}

/** A follower already has its memory, and a copy its disk space. */
function fitTogether(scene: Scene, room: Room, moves: readonly Move[]): boolean {
  return scene.running.every(({ peer, facts }) => {
    const arriving = moves.filter(({ owned, to }) => to === peer && serverOf(scene, owned) === undefined);
    if (arriving.length === 0) return true;
    const users = arriving.flatMap(({ owned }) => tiedUsers(scene.view, owned));
    const sent = arriving.flatMap(({ owned, isSwap }) => (isSwap ? [] : tiedVolumes(scene.view, owned)));
    return (
      facts !== null &&
      misfitFor(users, facts) === null &&
      (sent.length === 0 || room.fits(facts, sent, 'copy'))
    );
  });
}

function plannedSwitch(scene: Scene, move: Move): PlannedSwitch {
  const { app, volume } = move.owned;
  const to = peerRef(scene.view, move.to);
  const common = {
    app: appRef(app),
    volume: volume.id,
    from: peerRef(scene.view, writerOf(volume)),
    to,
    swap: move.isSwap,
  };
  const status = serverOf(scene, move.owned)?.status;
  if (status !== undefined) {
    const command = `${serverCommand(status, 'switch')} --peer ${to.name}`;
    return { ...common, subject: `server ${app.name}`, provider: serverKey(status), command };
  }
  const along = tiedVolumes(scene.view, move.owned).length > 1 ? ' (with those mounted beside it)' : '';
  return {
    ...common,
    subject: describeSubject({ type: 'volume', name: volume.name, app }) + along,
    provider: null,
    command: `kith volumes:move ${volume.name} --peer ${to.name} -a ${app.name}`,
  };
}

/** A server without a follower moves like any volume. */
function serverOf({ servers }: Scene, { volume }: OwnedVolume): WatchedServer | undefined {
  return servers.find((server) => server.volume.id === volume.id && replicates(server.engine));
}
