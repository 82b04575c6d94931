import { replicates } from '../../lib/databases/engines.ts';
import type { PeerId, ProcessType } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { isSingleton } from '../../ledger/apps/placement-rules.ts';
import type { View } from '../../ledger/view.ts';
import { failsOver, writerOf } from '../../ledger/volumes/holders.ts';
import { mountedBy } from '../../ledger/volumes/shares.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { misfitFor } from '../../data/live-copies/mirror-hosts.ts';
import { dynosByApp } from '../../lib/reports/dynos-by-app.ts';
import type { WatchedServer } from '../servers/watched-servers.ts';
import { failoverWaitMs, liveCopyOf } from './live-copy.ts';
import type { AppLoss } from './loss-types.ts';
import { appRef } from '../app.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import { slugFor } from '../../ledger/releases/type-images.ts';
import { bundledScripts } from '../../lib/databases/bundled-scripts.ts';
import { isUnderWay, missingVariants } from '../../deploys/variants/plan-variants.ts';
import { slugOn } from '../../ledger/releases/variants.ts';

export type Scene = {
  readonly view: View;
  readonly peers: readonly PeerStatus[];
  readonly running: readonly PeerStatus[];
  /** The number of members. */
  readonly hosts: number;
  readonly servers: readonly WatchedServer[];
  readonly now: number;
};

/** A host that an app depends on, and why the app would stay down without it. Null if it would come back. */
type Need = readonly [host: PeerId, whyStops: string | null];

/** The hosts whose death would interrupt the app, each with the worst outcome. */
export function appLosses(scene: Scene, app: App): ReadonlyMap<PeerId, string | null> {
  const types = wantedTypes(app);
  const found = new Map<PeerId, string | null>();
  if (types.length === 0) return found;
  const needs = [...types.flatMap((type) => [...needsOf(scene, app, type)]), ...databaseNeeds(scene, app)];
  for (const [host, why] of needs) found.set(host, found.get(host) ?? why);
  return found;
}

export function wantedTypes(app: App): readonly ProcessType[] {
  const slug = currentSlug(app);
  return [...app.formation.values()]
    .filter(({ type, quantity }) => quantity > 0 && slug?.processTypes[type] !== undefined)
    .map(({ type }) => type);
}

export function wouldFailOver({ view, peers, servers }: Scene, owned: OwnedVolume): boolean {
  const server = servers.find(({ volume }) => volume.id === owned.volume.id);
  return server === undefined || !replicates(server.engine)
    ? liveCopyOf(view, peers, owned)?.fails_over === true
    : server.status.survives === 'automatic';
}

export function appLossOf(
  { view, servers }: Scene,
  app: App,
  whyStops: string | null,
  isLost: (host: PeerId) => boolean,
): AppLoss {
  const used = servers.filter(({ users }) => users.some(({ id }) => id === app.id));
  const waits = [...wantedTypes(app).flatMap((type) => volumesOf(view, app, type)), ...used]
    .filter(({ volume }) => whyStops === null && failsOver(volume) && isLost(writerOf(volume)))
    .map((owned) => failoverWaitMs(view, owned) / 1_000);
  return {
    app: appRef(app),
    why_stops: whyStops,
    ...(waits.length > 0 && { wait_seconds: Math.max(...waits) }),
  };
}

export function volumesOf(view: View, app: App, type: ProcessType): readonly OwnedVolume[] {
  return mountedBy(view, app, type).flatMap(({ owner, volume }) =>
    owner && volume ? { app: owner, volume } : [],
  );
}

/** The volume's writer must reach one of these hosts. Empty if it needs neither. */
export function renewersOf({ volume }: OwnedVolume): readonly PeerId[] {
  const roles = volume.mirror?.roles;
  if (!failsOver(volume) || roles?.isInSync !== true) return [];
  return [roles.follower?.peer, roles.witness].filter((peer) => peer != null);
}

function* needsOf(scene: Scene, app: App, type: ProcessType): Generator<Need> {
  const { view, running, hosts } = scene;
  const everyHost = (why: string): readonly Need[] => running.map(({ peer }) => [peer, why]);
  if (running.length === 1) yield* everyHost('no other host');
  const pin = app.pins.get(type);
  if (pin !== undefined) yield [pin.peer, 'pinned to this host'];
  const volumes = volumesOf(view, app, type);
  for (const owned of volumes)
    yield [
      writerOf(owned.volume),
      wouldFailOver(scene, owned) ? null : whyVolumeStops(scene, app, type, writerOf(owned.volume)),
    ];
  for (const owned of volumes) {
    const [last, second] = renewersOf(owned).filter((id) => running.some(({ peer }) => peer === id));
    if (last !== undefined && second === undefined) yield [last, "no host left to renew its volume's lease"];
  }
  if (isSingleton(app, type) && running.length - 1 <= hosts / 2) yield* everyHost('no majority left');
  if (pin === undefined && volumes.length === 0) yield* dynoNeeds(scene, app, type);
}

/** A process type with dynos on two hosts keeps serving. */
function dynoNeeds(scene: Scene, app: App, type: ProcessType): readonly Need[] {
  const { running } = scene;
  const [only, second] = running.values().filter(
    ({ facts }) =>
      facts &&
      dynosByApp(facts)
        .get(app.id)
        ?.some((dyno) => dyno.type === type && dyno.phase === 'up'),
  );
  // A dyno that is still starting already depends on the last host of its architecture.
  if (only === undefined)
    return running.flatMap(({ peer, facts }): readonly Need[] => {
      const isHere = facts !== null && dynosByApp(facts).has(app.id);
      const why = isHere && running.length > 1 ? archObstacle(scene, app, type, peer) : null;
      return why === null ? [] : [[peer, why]];
    });
  if (second !== undefined) return [];
  const canMove = running.some(
    ({ peer, facts }) =>
      peer !== only.peer && facts?.draining === false && misfitFor([{ app, type }], facts) === null,
  );
  return [[only.peer, canMove ? null : (archObstacle(scene, app, type, only.peer) ?? 'no other host suits')]];
}

/** Names the architecture too, because a live copy alone would then not help. */
function whyVolumeStops(scene: Scene, app: App, type: ProcessType, host: PeerId): string {
  const obstacle = bundledScripts(app) === null ? archObstacle(scene, app, type, host) : null;
  return obstacle === null ? 'volume on this host' : `volume on this host, and ${obstacle}`;
}

/** Null if one of the remaining hosts has an architecture on which the release runs. */
function archObstacle(
  { view, peers, running }: Scene,
  app: App,
  type: ProcessType,
  lost: PeerId,
): string | null {
  const whole = currentSlug(app);
  const slug = whole && slugFor(whole, type);
  if (slug === null || slug.arch === 'any') return null;
  if (
    running.some(({ peer, facts }) => peer !== lost && slugOn(app, slug, facts?.arch ?? slug.arch) !== null)
  )
    return null;
  const missing = missingVariants(view, peers, [app]).find(({ release }) => release.id === app.current);
  const needs = `its release needs ${slug.arch}, which no other running host has`;
  if (missing === undefined || missing.state.tag === 'waiting' || missing.state.tag === 'impossible')
    return needs;
  const work = slug.origin === undefined ? 'build' : 'pull';
  return `${needs}; the ${work} for ${missing.arch} has ${isUnderWay(missing.state) ? 'not finished' : 'failed'}`;
}

function databaseNeeds(scene: Scene, app: App): readonly Need[] {
  return scene.servers
    .filter(({ users }) => users.some(({ id }) => id === app.id))
    .map((server) => [
      writerOf(server.volume),
      wouldFailOver(scene, server) ? null : 'database on this host',
    ]);
}
