/*
 * How a release comes to run on every architecture. A *variant* is its slug, pulled or built again for another one.
 *
 * 1. Every peer derives from the ledger and the facts which variants are missing, and which host makes each. This is
 *    not a duty, because only some hosts can do it.
 * 2. That host writes `variant.attempt` before it begins, so a build that kills its host counts too.
 * 3. It copies the result to other peers and writes `variant.set` (agent/deploys/builds/variants/follow-variants.ts). After a
 *    failure, the hosts take turns, with growing pauses.
 * 4. Placement then admits that architecture as a second choice (src/dynos/placement/slot-on.ts). No dyno restarts or moves.
 *
 * In a split, each side may make the variant. Both results work, and the later one is kept.
 */
import { PROVIDER_VAR } from '../../lib/databases/servers.ts';
import type { PeerFacts } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { currentRelease } from '../../ledger/releases/current-release.ts';
import { dueReleases } from '../../ledger/releases/release-status.ts';
import type { Release, SlugRef } from '../../ledger/releases/release-types.ts';
import { slugOn, variantKey } from '../../ledger/releases/variants.ts';
import { canaryRelease } from '../../ledger/traffic/canary-dynos.ts';
import type { View } from '../../ledger/view.ts';
import { dataDiskTrouble } from '../../lib/limits/disk-need.ts';
import { hasImage, hasOnlyNewest } from '../stack/default-stack.ts';
import { DEFAULT_STACK, findStack, isOwnStack, runsStack } from '../../stacks.ts';
import { ONE_ARCHITECTURE } from '../../lib/settings/one-architecture.ts';
import { runsOnlyImages } from '../stack/stack-order.ts';
import { retriedRelease } from '../../ledger/outcomes/fallback.ts';
import { isScratchApp } from '../../lib/names/scratch-app.ts';

// A rollback or promotion reuses its slug's variants, and the release command does not run again. A pull takes the
// deployed digest with the deployer's registry login. A build repeats that deploy's config vars, buildpacks and stack,
// and only for the app's latest build, because a build may change a database. The host with the most memory goes
// first. A portable slug needs no variant, nor does an app that is pinned to its first architecture.

/** The pause before each attempt. Together they outlast a day without internet. */
export const PAUSES_MS = [0, 10, 60, 600, 3_600, 6 * 3_600, 24 * 3_600].map((seconds) => seconds * 1_000);
/** Leaves out a host with 512 MB, where a build would push the dynos out of memory. */
const BUILD_MIB_MIN = 600;
/** Its arm64 images need ARMv8.2, and crash on a Raspberry Pi 4. */
export const MONGODB = /(?:^|\/)mongo(?:db(?:-\w+-server)?)?(?:[:@]|$)/;
export const INTERRUPTED = 'its host stopped during the work';

type Obstacle = { readonly why: string; readonly hint: string };

export type VariantState =
  /** `why` the attempt before this one failed. */
  | { readonly tag: 'due'; readonly peer: PeerId; readonly number: number; readonly why: string | null }
  | { readonly tag: 'running'; readonly peer: PeerId; readonly number: number }
  | ({ readonly tag: 'waiting' } & Obstacle)
  /** Only a new release starts further attempts. */
  | { readonly tag: 'failed' | 'impossible'; readonly why: string };

type Lacking = { readonly release: Release; readonly slug: SlugRef };
export type MissingVariant = Lacking & {
  readonly app: App;
  readonly arch: string;
  readonly state: VariantState;
};

/** A database server has its own way to another architecture, which checks its data: see `planArrival`. */
export function mayGetVariants(app: App, slug: SlugRef): boolean {
  if (app.destroyed || app.config.has(PROVIDER_VAR) || app.features.has(ONE_ARCHITECTURE)) return false;
  if (slug.arch === 'x64' && MONGODB.test(slug.origin?.image ?? '')) return false;
  return slug.isOneArch !== true && slug.images === undefined;
}

/** The releases that run or are about to, and lack this architecture. Of those that share a slug, the first counts. */
export function lackingReleases(app: App, arch: string): readonly Lacking[] {
  if (isScratchApp(app.id)) return [];
  const all = [currentRelease(app), canaryRelease(app), retriedRelease(app), ...dueReleases(app)].flatMap(
    (release) =>
      release?.slug && mayGetVariants(app, release.slug) && slugOn(app, release.slug, arch) === null
        ? { release, slug: release.slug }
        : [],
  );
  return all.filter((each) => each === all.find(({ slug }) => variantKey(slug) === variantKey(each.slug)));
}

export function missingVariants(
  view: View,
  peers: readonly PeerStatus[],
  apps: readonly App[],
): readonly MissingVariant[] {
  const byArch = Map.groupBy(peers, ({ facts }) => facts?.arch);
  return [...byArch].flatMap(([arch, hosts]) =>
    arch === undefined
      ? []
      : apps
          .filter((app) => !isPinnedAway(app, hosts))
          .flatMap((app) => lackingReleases(app, arch).map((each) => ({ ...each, app, arch })))
          .map((each) => ({ ...each, state: stateOf(view, peers, each) })),
  );
}

export function isUnderWay(state: VariantState): boolean {
  return state.tag === 'running' || (state.tag === 'due' && state.why === null);
}

function isPinnedAway({ formation, pins }: App, hosts: readonly PeerStatus[]): boolean {
  return (
    pins.size > 0 &&
    formation.values().every(({ type, quantity }) => quantity === 0 || pins.has(type)) &&
    !pins.values().some((pin) => hosts.some(({ peer }) => peer === pin.peer))
  );
}

function stateOf(
  view: View,
  peers: readonly PeerStatus[],
  { app, release, slug, arch }: Omit<MissingVariant, 'state'>,
): VariantState {
  const hosts = peers
    .flatMap(({ verdict, facts }) =>
      facts?.arch === arch && verdict !== 'down' && verdict !== 'gone' ? facts : [],
    )
    .sort((a, b) => b.capacity.memoryMiB - a.capacity.memoryMiB || (a.peer < b.peer ? -1 : 1));
  const [last] = app.recent.variantAttempts
    .filter((each) => each.release === release.op && each.arch === arch)
    .sort((a, b) => b.number - a.number || Number(a.failure === null) - Number(b.failure === null));
  if (last?.failure === null && hosts.some(({ peer }) => peer === last.peer))
    return { tag: 'running', peer: last.peer, number: last.number };
  const [made, why] = [last?.number ?? 0, last?.failure?.reason ?? INTERRUPTED];
  if (last?.failure?.isFinal === true) return { tag: 'impossible', why };
  if (made >= PAUSES_MS.length) return { tag: 'failed', why };
  const obstacles = hosts.map((host) => obstacleAt(view, host, slug));
  const able = hosts.filter((_, at) => obstacles[at] === null);
  const next = able[made % able.length];
  if (next !== undefined)
    return { tag: 'due', peer: next.peer, number: made + 1, why: made === 0 ? null : why };
  return {
    tag: 'waiting',
    ...(obstacles[0] ?? { why: `no ${arch} host is running`, hint: 'See `kith peers`' }),
  };
}

function obstacleAt(view: View, host: PeerFacts, { format, stack, origin }: SlugRef): Obstacle | null {
  const it = (what: string, hint: string): Obstacle => ({ why: `"${host.name}" ${what}`, hint });
  const trouble = dataDiskTrouble(host.disk);
  if (host.draining) return it('is draining', 'See `kith peers`');
  if (trouble !== null) return it(`has a disk that ${trouble}`, 'Free or repair that disk');
  if (host.runtimeDown !== undefined) return it('cannot start dynos', 'See why with `kith stack`');
  const isBusy = host.docker?.state === 'building' || host.docker?.state === 'switching';
  // Pulling an image needs no stack.
  if (runsOnlyImages(host) ? origin === undefined : isBusy)
    return it('is still getting its stack', 'Follow it with `kith stack --wait`');
  if ((format === 'image' && host.runtime !== 'docker') || !runsStack(host, stack))
    return it('does not run containers', 'See why with `kith stack`');
  const lacksStack = isOwnStack(stack)
    ? !hasImage(view, host.arch, findStack(stack) ?? DEFAULT_STACK)
    : format !== 'image' && host.runtime === 'docker' && hasOnlyNewest(view, host.arch);
  if (lacksStack) return it(`lacks the stack ${stack}`, `Run \`kith stack:build ${stack}\``);
  return origin === undefined && host.capacity.memoryMiB < BUILD_MIB_MIN
    ? it('has too little memory to build', `Add an ${host.arch} host with at least 1 GB, or deploy an image`)
    : null;
}
