import { PlatformError } from '../../errors.ts';
import type { PeerFacts } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { runningImage } from '../../ledger/images/running-image.ts';
import type { SlugRef } from '../../ledger/releases/release-types.ts';
import { slugFor } from '../../ledger/releases/type-images.ts';
import type { View } from '../../ledger/view.ts';
import { sharedVolume } from '../../ledger/volumes/shares.ts';
import { dockerArch } from '../../lib/images/manifest.ts';
import { runsContainers } from '../stack/stack-order.ts';
import { awaitedStack } from '../stack/host-runtimes.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import { runsStack } from '../../stacks.ts';
import { slugOn } from '../../ledger/releases/variants.ts';
import { areNear, placesOf } from '../../hosts/nearness/places.ts';
import { copyRoomMiB, hasRoomToGrow } from '../../lib/limits/disk-reserve.ts';
import { bestFirst } from '../../hosts/nearness/best-first.ts';
import { isIsolated } from '../../ledger/apps/isolation.ts';

type Apps = Pick<View, 'apps'>;

/** The hosts that the app's pins, mounted volumes and shares tie it to. */
export function boundHosts(view: Apps, { pins, volumes, shares }: App): readonly PeerId[] {
  const places = [...volumes.values()].flatMap(({ mount, place }) => (mount === null ? [] : place));
  const shared = [...shares.values()].flatMap((share) => sharedVolume(view, share).volume?.place ?? []);
  return [...pins.values(), ...places, ...shared].map(({ peer }) => peer);
}

/** The host for a new volume: this peer, unless it cannot run the app's release or lacks room to grow. */
export function hostForVolume(view: Apps, app: App, peers: readonly PeerStatus[], self: PeerId): PeerId {
  const live = peers.flatMap(({ verdict, facts }) => (verdict === 'alive' ? (facts ?? []) : []));
  const able = live.filter((host) => runsRelease(app, host));
  const firstOf = (wanted: readonly PeerId[]): PeerFacts | undefined =>
    wanted.flatMap((id) => able.filter(({ peer }) => peer === id))[0];
  const places = placesOf(peers);
  const bound = boundHosts(view, app);
  const usual = firstOf([self, ...bound]) ?? able.find(({ peer }) => areNear(places, self, peer)) ?? able[0];
  if (usual === undefined) return self;
  const others = able.filter(
    (host) => areNear(places, usual.peer, host.peer) && mayStandIn(app, host, usual),
  );
  if (
    hasRoomToGrow(
      usual.disk,
      others.map(({ disk }) => disk),
    )
  )
    return usual.peer;
  // The volumes of one process type must share a host.
  const used = [...bound, ...app.volumes.values().map(({ place }) => place.peer)];
  if (used.includes(usual.peer)) return usual.peer;
  const [roomiest = usual.peer] = bestFirst(others, [
    ({ disk }) => (disk === undefined ? 0 : copyRoomMiB(disk)),
  ]);
  return firstOf(used)?.peer ?? roomiest;
}

function runsRelease(app: App, host: PeerFacts): boolean {
  if (isIsolated(app) && host.runtime !== 'docker') return false;
  const whole = currentSlug(app);
  if (whole === null) return true;
  const slug = slugFor(whole, 'web');
  if (slug.arch === 'any' && slug.format !== 'image') return true;
  return (
    slugOn(app, slug, host.arch) !== null &&
    runsStack(host, slug.stack) &&
    (slug.format !== 'image' || host.runtime === 'docker')
  );
}

/** A later release may need the usual host's runtime, and a first one its architecture. */
function mayStandIn(
  app: App,
  { arch, runtime, draining, runtimeDown, disk }: PeerFacts,
  usual: PeerFacts,
): boolean {
  if (currentSlug(app) === null && arch !== usual.arch) return false;
  return runtime === usual.runtime && !draining && runtimeDown === undefined && disk?.trouble === undefined;
}

/**
 * Rejects tying an app's image to a host without Docker. Its old dynos would go on elsewhere, without the volume.
 * @param action completes "Cannot …"
 */
export function mustRunImageOn(app: App, peers: readonly PeerStatus[], host: PeerId, action: string): void {
  const facts = peers.find(({ peer }) => peer === host)?.facts;
  if (currentImage(app) === null || facts == null || facts.runtime === 'docker') return;
  throw new PlatformError(
    'conflict',
    `Cannot ${action}: "${app.name}" runs an image, and "${facts.name}" does not use Docker`,
    {
      hint: 'Choose a host whose runtime is docker in `kith peers`. To move a volume there, use `kith volumes:move NAME PEER -a APP`',
    },
  );
}

function currentImage({ current, releases }: App): SlugRef | null {
  const slug = current === null ? null : releases.get(current)?.slug;
  return slug?.format === 'image' ? slug : null;
}

/**
 * The architectures in which the cluster can run an image of this app, best first: the one that it runs now, then the
 * one with the most memory on available Docker hosts.
 * @param only the user's choice
 * @throws PlatformError if there is none
 */
export function imageArchs(
  view: View,
  app: App,
  peers: readonly PeerStatus[],
  only?: string,
): readonly string[] {
  const known = peers.flatMap(({ facts, verdict }) => (facts === null ? [] : { ...facts, verdict }));
  const bound = known.filter(({ peer }) => boundHosts(view, app).includes(peer));
  const refuse = (found: string, hint: string): never => {
    throw new PlatformError('invalid_params', `No host can run an image for "${app.name}": ${found}`, {
      hint,
    });
  };
  const move =
    'Move the volume with `kith volumes:move NAME PEER -a APP`, or run `kith ps:unpin TYPE -a APP`';
  const plain = bound.find(({ runtime }) => runtime !== 'docker');
  if (plain !== undefined)
    refuse(`a volume or pin ties it to "${plain.name}", which does not use Docker`, move);
  if (new Set(bound.map(({ arch }) => arch)).size > 1)
    refuse('its volumes and pins are on hosts of different architectures', move);
  const hosts = bound.length > 0 ? bound : known.filter(runsContainers);
  if (hosts.length === 0) {
    const awaited = awaitedStack(view, peers);
    if (awaited !== null) throw awaited;
    refuse('no host has a Docker Engine as its runtime', 'See why with `kith stack`');
  }
  const running = runningImage(app)?.arch;
  const rank = (wanted: string): number => {
    const ready = hosts.filter(
      ({ arch, verdict, draining }) =>
        arch === wanted && !draining && (verdict === 'alive' || verdict === 'unreachable'),
    );
    if (wanted === running && ready.length > 0) return Infinity;
    return ready.reduce((sum, { capacity }) => sum + capacity.memoryMiB, 0);
  };
  const archs = [...new Set(hosts.map(({ arch }) => arch))].sort().sort((a, b) => rank(b) - rank(a));
  if (only === undefined) return archs;
  return archs.includes(only)
    ? [only]
    : refuse(`none of its Docker hosts is ${dockerArch(only)}`, 'See `kith peers`');
}
