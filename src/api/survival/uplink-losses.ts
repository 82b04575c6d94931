import type { PeerId, ProcessType } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { isSingleton } from '../../ledger/apps/placement-rules.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import { slugFor } from '../../ledger/releases/type-images.ts';
import { slugOn } from '../../ledger/releases/variants.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { misfitFor } from '../../data/live-copies/mirror-hosts.ts';
import { peersByPlace, placesOf } from '../../hosts/nearness/places.ts';
import { dynosByApp } from '../../lib/reports/dynos-by-app.ts';
import { liveApps } from '../app.ts';
import { peerRef } from '../peer-names.ts';
import { appLossOf, renewersOf, volumesOf, wantedTypes, wouldFailOver, type Scene } from './app-losses.ts';
import type { AppLoss, UplinkLoss } from './loss-types.ts';

/** The hosts that could still reach each other. */
type Side = ReadonlyMap<PeerId, PeerStatus>;
/** Each entry is an interruption: why the app would stay down, or null if it would come back. */
type Breaks = readonly (string | null)[];

/** Answers "what stops if this place loses its uplink now?". Empty for a cluster in one place. */
export function uplinkLosses(scene: Scene): readonly UplinkLoss[] {
  const { view, peers, running } = scene;
  return peersByPlace(placesOf(peers))
    .map((place) => running.filter(({ peer }) => place.includes(peer)))
    .filter((inside) => inside.length > 0 && inside.length < running.length)
    .map((inside) => ({
      peers: inside.map(({ peer }) => peerRef(view, peer)).sort((a, b) => a.name.localeCompare(b.name)),
      inside: lossesOn(scene, inside),
      outside: lossesOn(
        scene,
        running.filter((status) => !inside.includes(status)),
      ),
    }))
    .sort((a, b) => (a.peers[0]?.name ?? '').localeCompare(b.peers[0]?.name ?? ''));
}

function lossesOn(scene: Scene, hosts: readonly PeerStatus[]): readonly AppLoss[] {
  const side: Side = new Map(hosts.map((status) => [status.peer, status]));
  // A database server shows in the apps that use it.
  const apps = liveApps(scene.view).filter(({ id }) => scene.servers.every(({ app }) => app.id !== id));
  return apps.flatMap((app) => {
    const types = wantedTypes(app);
    const servers = scene.servers.filter(
      ({ users }) => types.length > 0 && users.some(({ id }) => id === app.id),
    );
    const breaks = [
      ...servers.flatMap((server) => databaseBreaks(scene, side, server)),
      ...types.flatMap((type) => typeBreaks(scene, side, app, type)),
    ];
    return breaks.length === 0
      ? []
      : appLossOf(scene, app, breaks.find((why) => why !== null) ?? null, (host) => !side.has(host));
  });
}

function typeBreaks(scene: Scene, side: Side, app: App, type: ProcessType): Breaks {
  const pin = app.pins.get(type);
  if (pin !== undefined && !side.has(pin.peer)) return ['pinned to a host across the uplink'];
  const volumes = volumesOf(scene.view, app, type);
  if (volumes.some((owned) => !side.has(writerOf(owned.volume)) && !movesTo(scene, side, owned)))
    return ['volume across the uplink'];
  const takesOver = volumes.some(({ volume }) => !side.has(writerOf(volume)));
  if ((takesOver || isSingleton(app, type)) && side.size <= scene.hosts / 2) return ['no majority left'];
  if (volumes.map(renewersOf).some((hosts) => hosts.length > 0 && !hosts.some((host) => side.has(host))))
    return ["volume's live copy and witness across the uplink"];
  return dynoBreaks(side, app, type);
}

function dynoBreaks(side: Side, app: App, type: ProcessType): Breaks {
  const hosts = [...side.values()].flatMap(({ facts }) => facts ?? []);
  const dynos = hosts.flatMap((facts) => dynosByApp(facts).get(app.id) ?? []);
  if (dynos.some((dyno) => dyno.type === type)) return [];
  const fit = hosts.filter((facts) => !facts.draining && misfitFor([{ app, type }], facts) === null);
  if (fit.length === 0) return ['no suitable host'];
  const whole = currentSlug(app);
  const slug = whole && slugFor(whole, type);
  const usable = fit.flatMap(({ arch }) => (slug && slugOn(app, slug, arch)) ?? []);
  const hasSlug = usable.some(({ id }) => hosts.some(({ blobs }) => blobs.includes(id)));
  return [hasSlug ? null : 'release stored only across the uplink'];
}

/** A primary that loses its follower goes on alone, but only with its witness's vote if it has one. */
function databaseBreaks(scene: Scene, side: Side, server: OwnedVolume): Breaks {
  if (!side.has(writerOf(server.volume)))
    return [movesTo(scene, side, server) ? null : 'database across the uplink'];
  const renewers = renewersOf(server);
  if (renewers.length > 0 && !renewers.some((host) => side.has(host)))
    return ["database's live copy and witness across the uplink"];
  const { isInSync = false, follower = null, witness = null } = server.volume.roles ?? {};
  if (!isInSync || follower === null || side.has(follower.peer)) return [];
  return [witness === null || side.has(witness) ? null : "database's follower and witness across the uplink"];
}

function movesTo(scene: Scene, side: Side, owned: OwnedVolume): boolean {
  const { follower = null, witness = null } = owned.volume.roles ?? owned.volume.mirror?.roles ?? {};
  const hasVotes = follower !== null && witness !== null && side.has(follower.peer) && side.has(witness);
  return hasVotes && wouldFailOver(scene, owned);
}
