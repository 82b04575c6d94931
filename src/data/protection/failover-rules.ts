/* Automatic failover makes an app depend on other hosts. The policy imposes that only where a takeover would work. */
import { FAILOVER_HOSTS_MIN, hostCount } from '../../api/survival/live-copy.ts';
import type { PeerId } from '../../ids.ts';
import type { Privilege } from '../../ledger/containers/privileges.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import { failsOver, mirrorOf, writerOf } from '../../ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { misfitFor, tiedUsers, whyNotRunOn, whyPinned } from '../live-copies/mirror-hosts.ts';
import { areNear, placesOf } from '../../hosts/nearness/places.ts';
import { liveHost, type Sight } from './sight.ts';
import type { CommandOf } from '../../ledger/command.ts';
import type { View } from '../../ledger/view.ts';

const HOST_BOUND: Partial<Record<Privilege['kind'], string>> = {
  gpus: "uses its host's GPU",
  privileged: "may use its host's devices",
  host_network: "uses its host's network",
  host_namespace: 'uses a namespace of its host',
  host_ports: "uses its host's programs",
  system_path: "uses a part of its host's system",
  network_of: "uses another dyno's network",
};

/** What rules failover out until a user changes something. */
export function lastingObstacle({ view }: Sight, owned: OwnedVolume): string | null {
  if (hostCount(view) < FAILOVER_HOSTS_MIN) return 'the cluster has fewer than three hosts';
  const bound = tiedUsers(view, owned).flatMap(({ app, type }) =>
    (app.containers.get(type)?.privileges ?? [])
      .filter((each) => !isClock(each))
      .flatMap(({ kind }) => (kind in HOST_BOUND ? `${type} of "${app.name}" ${HOST_BOUND[kind]}` : [])),
  );
  return whyPinned(view, owned) ?? bound[0] ?? null;
}

/**
 * The peer that must write a wish, or null if any may. In the first seconds of a split, all hosts still seem to be up.
 * A writer that then dropped its lease would keep running while the holder took over. So only the holder ends failover:
 * from then on it takes nothing over, and an earlier takeover comes first in its log.
 */
export function authorOf(view: View, { app, volume: id, wish }: CommandOf<'volume.mirror'>): PeerId | null {
  const volume = view.apps.get(app)?.volumes.get(id);
  if (volume === undefined || !failsOver(volume) || (wish.isOn && wish.failover === 'auto')) return null;
  const holder = mirrorOf(volume)?.peer;
  return holder !== undefined && view.members.get(holder)?.state === 'member' ? holder : null;
}

/** Why failover to this host must not begin now. */
export function whyNotBegin(sight: Sight, owned: OwnedVolume, holder: PeerId): string | null {
  const { view, peers } = sight;
  const [writer, places] = [writerOf(owned.volume), placesOf(peers)];
  if (!areNear(places, writer, holder)) return 'its copy is in another place';
  const voters = peers.filter(
    ({ peer, verdict }) => peer !== writer && verdict === 'alive' && areNear(places, writer, peer),
  );
  if (voters.length <= hostCount(view) / 2) return 'the other running hosts near it are not a majority';
  const [own, other] = [liveHost(sight, writer), liveHost(sight, holder)];
  const isUnbuilt = tiedUsers(view, owned).some(({ app }) => currentSlug(app) === null);
  if (isUnbuilt && (own?.arch !== other?.arch || own?.runtime !== other?.runtime))
    return 'it is not known yet whether another host can run the app';
  return whyNotRunOn(view, peers, owned, holder);
}

/** Ignores what comes and goes, such as load and mounts, so that the copy does not move back and forth. */
export function canNeverRun(sight: Sight, owned: OwnedVolume, holder: PeerId): boolean {
  const host = liveHost(sight, holder);
  if (host === null || host.runtimeDown !== undefined) return false;
  const users = tiedUsers(sight.view, owned);
  const added = [...sight.view.folders].filter(([, places]) => places.has(holder));
  const folders = Object.fromEntries(added.map(([name]) => [name, 'ready']));
  return misfitFor(users, { ...host, folders, dynos: [] }) !== null;
}

export function isClock(privilege: Privilege): boolean {
  return privilege.kind === 'system_path' && ['/etc/localtime', '/etc/timezone'].includes(privilege.source);
}
