import { isKithServer } from '../../lib/databases/servers.ts';
import type { PeerFacts } from '../../facts.ts';
import type { BlobId, PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { blobsOfSlug } from '../../ledger/releases/blobs-of-slug.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import type { SlugRef } from '../../ledger/releases/release-types.ts';
import { slugFor } from '../../ledger/releases/type-images.ts';
import { variantsOf, slugOn } from '../../ledger/releases/variants.ts';
import type { View } from '../../ledger/view.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { dataDiskTrouble, diskNeedMiB } from '../../lib/limits/disk-need.ts';
import { runsStack } from '../../stacks.ts';
import type { Shipment } from '../files/shipment.ts';
import { neededBlobsOf } from '../../ledger/releases/slug-stack.ts';

export type HostCount = { readonly alive: number; readonly all: number; readonly away: readonly PeerId[] };
export type EligibleHost = {
  readonly peer: PeerId;
  readonly name: string;
  readonly blobs: readonly BlobId[];
};

export function countHosts(view: View, peers: readonly PeerStatus[]): HostCount {
  const members = [...view.members].flatMap(([peer, { state }]) => (state === 'member' ? peer : []));
  const away = members.filter((id) => !peers.some(({ peer, verdict }) => peer === id && verdict === 'alive'));
  return { alive: members.length - away.length, all: members.length, away };
}

/** Names a host without which even a good release of the app may fail. */
export function absentDataHost(view: View, app: App, { away }: HostCount): string | null {
  if (away.length === 0) return null;
  const servers =
    app.attachments.size === 0
      ? []
      : [...view.apps.values()].filter((each) => !each.destroyed && isKithServer(each));
  const peer = [app, ...servers]
    .flatMap(({ volumes }) => [...volumes.values()])
    .flatMap((volume) => (volume.mount === null ? [] : writerOf(volume)))
    .find((writer) => away.includes(writer));
  return peer === undefined ? null : (view.members.get(peer)?.name ?? peer);
}

/** The live hosts that could run the slug, with the blobs that each needs. The one with the most memory is first. */
export function eligibleHosts(
  peers: readonly PeerStatus[],
  app: App,
  slug: SlugRef,
): readonly EligibleHost[] {
  const parts = ['web', ...Object.keys(slug.processTypes)].map((type) => slugFor(slug, type));
  return peers
    .flatMap(({ verdict, facts }) =>
      verdict === 'alive' && facts !== null && canRun(facts, slug) ? facts : [],
    )
    .filter((facts) => hasRoom(facts, app, slug))
    .sort((a, b) => b.capacity.memoryMiB - a.capacity.memoryMiB || (a.peer < b.peer ? -1 : 1))
    .map(({ peer, name, arch }) => {
      const blobs = parts.flatMap((part) => slugOn(app, part, arch) ?? []).flatMap(blobsOfSlug);
      return { peer, name, blobs: [...new Set(blobs)] };
    })
    .filter(({ blobs }) => blobs.length > 0);
}

/** Whether a file of the running slug has no whole copy, or a host has joined that needs another variant. */
export function lacksFiles(view: View, peers: readonly PeerStatus[], app: App, shipment: Shipment): boolean {
  const slug = currentSlug(app);
  if (slug === null) return false;
  const live = peers.flatMap(({ verdict, facts }) => (verdict === 'alive' ? (facts ?? []) : []));
  const needed = [slug, ...variantsOf(app, slug)].flatMap((each) =>
    neededBlobsOf(view, { ...slug, ...each }),
  );
  const offered = [shipment.slug, ...shipment.variants].map(({ arch }) => arch);
  return (
    live.some(
      (host) => canRun(host, slug) && offered.includes(host.arch) && slugOn(app, slug, host.arch) === null,
    ) ||
    eligibleHosts(peers, app, slug).some((host) =>
      host.blobs.some((id) => needed.includes(id) && !live.some(({ blobs }) => blobs.includes(id))),
    )
  );
}

/** Dynos avoid a host without room for the slug. Those with a volume or pin cannot, so their release must wait. */
function hasRoom({ peer, disk, blobs }: PeerFacts, { volumes, pins }: App, slug: SlugRef): boolean {
  if (disk === undefined || disk.freeMiB >= diskNeedMiB(slug) || blobs.includes(slug.id)) return true;
  return (
    volumes.values().some((volume) => writerOf(volume) === peer) ||
    pins.values().some((pin) => pin.peer === peer)
  );
}

function canRun(facts: PeerFacts, { format, stack }: SlugRef): boolean {
  if (facts.draining || facts.runtimeDown !== undefined || dataDiskTrouble(facts.disk) !== null) return false;
  return runsStack(facts, stack) && (format !== 'image' || facts.runtime === 'docker');
}
