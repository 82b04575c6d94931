import { isHeldByJob } from '../../ledger/restore-points/points.ts';
import { diskNeedMiB } from '../../lib/limits/disk-need.ts';
import { ownLimitsOf } from '../../lib/limits/own-limits.ts';
import { containerRulesOf } from '../../ledger/containers/container-of.ts';
import { sizeOf } from '../../dyno-sizes.ts';
import { slotKey, type AppId, type PeerId } from '../../ids.ts';
import { isOwnStack } from '../../stacks.ts';
import type { App, FormationEntry } from '../../ledger/apps/app-types.ts';
import { generationOf, listens } from '../../ledger/apps/generation.ts';
import type { Release } from '../../ledger/releases/release-types.ts';
import { checksOf } from '../../ledger/health-checks/checks-of.ts';
import { isRestoring } from '../../ledger/images/image-trial.ts';
import { slugFor } from '../../ledger/releases/type-images.ts';
import { hasFixedPort, publishesOwnPort } from '../../ledger/published-ports/inside-port.ts';
import { privilegesOf } from '../../ledger/containers/privileges.ts';
import type { View } from '../../ledger/view.ts';
import { sharesFrom } from '../../ledger/volumes/shares.ts';
import { sharesMark, volumesOf } from './slot-volumes.ts';
import type { WantedSlot } from './types.ts';
import { isSingleton, quantityOf } from '../../ledger/apps/placement-rules.ts';
import { canaryIndexes, canaryRelease } from '../../ledger/traffic/canary-dynos.ts';
import { fromChunks, fromValues, joined } from '../../lib/collections/from-values.ts';
import { replicatedFor } from '../../ledger/volumes/roles.ts';
import { seatSlots } from './seat-slots.ts';
import { sidecarsOf, takesHostPort, withNetwork } from './shared-networks.ts';
import { sidecarTypes } from '../../ledger/containers/network-mode.ts';
import { releaseOfType } from '../../ledger/outcomes/resumed.ts';
import { variantsOf } from '../../ledger/releases/variants.ts';
import { SERVER_TYPE, servesOneAddon, soleReservationMiB } from '../../lib/databases/servers.ts';
import { awaitsData } from '../../ledger/apps/trash/awaited-data.ts';
import {
  readyFallback,
  retriedRelease,
  stopsOldDynos,
  withFallbackCurrent,
} from '../../ledger/outcomes/fallback.ts';
import { holdOf } from '../../ledger/outcomes/standing.ts';
import { TEST_INDEX } from '../../lib/names/test-dyno.ts';
import { slugTimeoutsOf } from '../../ledger/containers/slug-timeouts.ts';
import { slugPortOf } from '../../ledger/containers/slug-port.ts';
import { isIsolated } from '../../ledger/apps/isolation.ts';

type Made = { readonly members: View['members']; readonly slots: readonly WantedSlot[] };
type Chunk = { readonly apps: readonly App[]; readonly ids: ReadonlySet<AppId>; made?: Made };

const UNSHARED: readonly unknown[] = [];
const ofView = new WeakMap<View, readonly WantedSlot[]>();
const ofApp = new WeakMap<App, Made & { readonly sharing: readonly unknown[] }>();
const chunksOf = fromChunks((apps: readonly App[]): Chunk => ({
  apps,
  ids: new Set(apps.map(({ id }) => id)),
}));
const appsThatShare = fromValues(({ id, shares }: App) =>
  [...shares.values()].flatMap(({ owner }) => [id, owner]),
);

/**
 * All slots that the apps' formations require, each with the release and generation it should run. An app that has not
 * changed keeps its slot objects.
 */
export function wantedSlots(view: View): readonly WantedSlot[] {
  const known = ofView.get(view);
  if (known !== undefined) return known;
  const sharing = new Set([
    ...appsThatShare(view.apps),
    ...sidecarTypes(view.apps).map(({ lender }) => lender.app),
  ]);
  const lists = chunksOf(view.apps).map((chunk) => {
    const slotsOfChunk = (): readonly WantedSlot[] => chunk.apps.flatMap((app) => knownSlots(view, app));
    // Only shares and sidecars make the slots of one app depend on another.
    if (!sharing.isDisjointFrom(chunk.ids)) return slotsOfChunk();
    if (chunk.made?.members !== view.members) chunk.made = { members: view.members, slots: slotsOfChunk() };
    return chunk.made.slots;
  });
  const slots = joined(lists);
  ofView.set(view, slots);
  return slots;
}

/** The wanted slots of one app. */
export function knownSlots(view: View, app: App): readonly WantedSlot[] {
  let made = ofApp.get(app);
  const sidecars = sidecarTypes(view.apps).flatMap((each) =>
    each.lender.app === app.id ? (view.apps.get(each.app) ?? []) : [],
  );
  const sharing = sharingOf(view, app).concat(sidecars, ...sidecars.map((each) => sharingOf(view, each)));
  if (made?.members !== view.members || !isSameList(made.sharing, sharing)) {
    const ofSidecars = sidecars.flatMap((each) => slotsOfApp(view, each));
    const slots = withFallbacks(app, (each) =>
      slotsOfApp(view, each).map((slot) => withNetwork(view, slot, ofSidecars)),
    );
    made = { members: view.members, sharing, slots };
    ofApp.set(app, made);
  }
  return made.slots;
}

/**
 * Adds what an unproven or failed release needs. Both need two releases to run side by side, so slots that stop first
 * get neither a fallback nor a test dyno.
 */
function withFallbacks(app: App, slotsFor: (app: App) => readonly WantedSlot[]): readonly WantedSlot[] {
  const slots = slotsFor(app);
  const twinAmong = (others: readonly WantedSlot[], slot: WantedSlot | undefined): WantedSlot | undefined =>
    slot && !stopsFirst(slot)
      ? others.find((each) => each.slot === slot.slot && !stopsFirst(each))
      : undefined;
  const [fallback, failed] = [readyFallback(app), retriedRelease(app)];
  if (fallback !== undefined) {
    const former = slotsFor(withFallbackCurrent(app, fallback)).filter(
      ({ type, release }) => type === 'web' && release === fallback.id,
    );
    return slots.map((slot) => {
      const twin = twinAmong(former, slot);
      return twin === undefined ? slot : { ...slot, fallback: twin };
    });
  }
  if (failed === undefined) return slots;
  const first = slots.find(({ type }) => type === holdOf(failed)?.type);
  const twin = twinAmong(slotsFor({ ...app, current: failed.id }), first);
  if (twin === undefined) return slots;
  // Like any replacement, it needs no extra room. It must not take the room for a takeover either.
  const test = { ...twin, slot: slotKey(app.id, twin.type, TEST_INDEX), index: TEST_INDEX, memoryMiB: 0 };
  return [...slots, test].sort(compareSlots);
}

/** What an app's slots take from other apps: the owners of its shares, and which of its own volumes are shared. */
function sharingOf(view: View, app: App): readonly unknown[] {
  if (app.shares.size === 0 && app.volumes.size === 0) return UNSHARED;
  return [
    ...app.shares.values().map(({ owner }) => view.apps.get(owner)),
    ...sharesFrom(view, app.id).map(({ volume }) => volume),
  ];
}

function isSameList(a: readonly unknown[], b: readonly unknown[]): boolean {
  return a === b || (a.length === b.length && a.every((item, at) => item === b[at]));
}

function slotsOfApp(view: View, app: App): readonly WantedSlot[] {
  if (app.destroyed || awaitsData(app) || isRestoring(app) || isHeldByJob(app)) return [];
  const canary = canaryRelease(app);
  const slots: WantedSlot[] = [];
  for (const entry of app.formation.values()) {
    const release = releaseOfType(app, entry.type);
    if (release === undefined) continue;
    const indexes = Array.from({ length: quantityOf(app, entry.type) }, (_, at) => at + 1);
    const replicated = replicatedFor(app, entry.type);
    if (replicated !== undefined) {
      slots.push(
        ...seatSlots(app, replicated, (at) => slotsOf(view, at, release, entry, indexes.slice(0, 1))),
      );
      continue;
    }
    slots.push(...slotsOf(view, app, release, entry, indexes));
    if (canary !== undefined)
      slots.push(...slotsOf(view, app, canary, entry, canaryIndexes(app, entry.type)));
  }
  return slots.sort(compareSlots);
}

/** The assignment order, which is the same on every peer: by app, process type and index. */
export function compareSlots(a: WantedSlot, b: WantedSlot): number {
  return compareText(a.app, b.app) || compareText(a.type, b.type) || a.index - b.index;
}

export function compareText(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

/** An app without a slug, or a type that the slug does not declare, has nothing to run. */
function slotsOf(
  view: View,
  app: App,
  release: Release,
  entry: FormationEntry,
  indexes: readonly number[],
): WantedSlot[] {
  const slug = release.slug && slugFor(release.slug, entry.type);
  const command = slug?.processTypes[entry.type];
  if (slug === null || command === undefined) return [];
  const { checks } = checksOf(app, release.slug, entry.type);
  const volumes = volumesOf(view, app, entry.type);
  const mark = sharesMark(view, app, entry.type);
  const container = containerRulesOf(app, entry.type, slug);
  const timeouts = slug.format === 'image' ? undefined : slugTimeoutsOf(app, entry.type);
  const isListening = listens(app, entry.type) || checks.some(({ probe }) => probe.tag === 'http');
  const port = slug.format === 'image' || !isListening ? undefined : slugPortOf(app, entry.type);
  const variants = variantsOf(app, slug).map((variant) => ({
    arch: variant.arch,
    slug: variant.id,
    layers: variant.layers.map(({ id }) => id),
    diskMiB: diskNeedMiB(variant),
    command: variant.processTypes[entry.type] ?? command,
  }));
  const slots: WantedSlot[] = [];
  for (const index of indexes) {
    const generation = generationOf(app, entry.type, index);
    if (generation === null) continue;
    const { name: size, memoryMiB } = sizeOf(entry.size);
    const isSole = entry.type === SERVER_TYPE && servesOneAddon(app);
    const limits = isSole ? { reservedMiB: soleReservationMiB(sizeOf(size)) } : ownLimitsOf(container, size);
    slots.push({
      slot: slotKey(app.id, entry.type, index),
      app: app.id,
      type: entry.type,
      index,
      listens: isListening,
      ...(port !== undefined && { port }),
      ...(app.containers.get(entry.type)?.settings.isLoopback === true && { isLoopback: true }),
      ...(publishesOwnPort(app, entry.type, 'udp') ? { hasUdpPort: true } : {}),
      // For images, see `withNetwork`.
      ...(slug.format !== 'image' && hasFixedPort(app, entry.type) ? { hasFixedPort: true } : {}),
      release: release.id,
      generation: generation + mark,
      size,
      memoryMiB: limits?.reservedMiB ?? memoryMiB,
      ...(limits && { isUnsized: true }),
      diskMiB: diskNeedMiB(slug),
      command,
      arch: slug.arch,
      slug: slug.id,
      layers: (slug.layers ?? []).map(({ id }) => id),
      ...(variants.length > 0 && { variants }),
      format: slug.format ?? 'slug',
      ...(isOwnStack(slug.stack) ? { stack: slug.stack } : {}),
      ...(container === null ? {} : { container }),
      ...(timeouts && { timeouts }),
      ...(slug.isForDocker && { isForDocker: true }),
      volumes,
      ...(app.group === null ? {} : { isInGroup: true }),
      ...(isIsolated(app) && { isIsolated: true }),
      ...(isSingleton(app, entry.type) ? { singleton: true } : {}),
      ...pinOf(view, app, entry),
      ...(checks.length === 0 ? {} : { checks }),
      ...(stopsOldDynos(app, release, entry.type) && { isForced: true }),
    });
  }
  return slots;
}

function pinOf(view: View, app: App, { type }: FormationEntry): Pick<WantedSlot, 'pin'> {
  const pin = app.pins.get(type);
  if (pin === undefined) return {};
  const member = view.members.get(pin.peer);
  return { pin: { ...pin, name: member?.name ?? pin.peer, isRemoved: member?.state === 'removed' } };
}

/** The slot as it runs on one host. */
export function inRuntime(slot: WantedSlot, runtime: string | undefined): WantedSlot {
  if (slot.port === undefined || runtime !== 'process') return slot;
  const { port: _port, ...withoutPort } = slot;
  return takesHostPort(slot, runtime) ? { ...slot, hasFixedPort: true } : withoutPort;
}

/** Whether a dyno must exit before its replacement starts, because they cannot share files, a device, lease or port. */
export function stopsFirst({
  volumes,
  pin,
  singleton,
  network,
  container,
  hasFixedPort: isFixed,
}: WantedSlot): boolean {
  return (
    isFixed === true ||
    network !== undefined ||
    volumes.length > 0 ||
    privilegesOf(container, 'folder').some(({ readonly }) => !readonly) ||
    (pin?.devices.length ?? 0) > 0 ||
    singleton === true
  );
}

/** The only peer that can run the slot, because of a pin or a volume, also of a sidecar. */
export function boundTo(slot: WantedSlot): PeerId | undefined {
  return slot.pin?.peer ?? slot.volumes[0]?.peer ?? sidecarsOf(slot).map(boundTo).find(Boolean);
}
