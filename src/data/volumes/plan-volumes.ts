import type { AppId, PeerId, VolumeId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { View } from '../../ledger/view.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { valuesWhere } from '../../lib/collections/from-values.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { holdersOf, seedOf, writerOf, returningPlaces } from '../../ledger/volumes/holders.ts';
import { seedName } from '../live-copies/held-mirrors.ts';
import { mirrorStatus } from '../../lib/reports/mirror-status.ts';
import { isInTrash } from '../../ledger/apps/trash/trashed-apps.ts';
import { hasSoundWriter } from '../live-copies/has-sound-writer.ts';
import { isAwaitedVolume } from '../../ledger/apps/trash/awaited-data.ts';
import { circleOf, isAwaited } from '../../ledger/volumes/awaited-volumes.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';

/**
 * A copy of a volume on this peer's disk. A `live` copy can be mounted; an `arrived` copy was received and may become
 * live. A complete mirror counts as arrived.
 */
export type HeldCopy = {
  readonly volume: VolumeId;
  readonly copy: string;
  readonly state: 'live' | 'arrived';
};

/** A folder in this peer's trash or kept data. `copy` is null unless it is a whole copy. */
export type TrashedCopy = {
  readonly volume: VolumeId;
  readonly copy: string | null;
  readonly isKept?: boolean;
};

/** A volume task for this peer. If a crash interrupts a step, it is planned again after the restart. */
export type VolumeStep =
  /** Make the received copy live (or create an empty one for a new volume), then record that it is ready. */
  | {
      readonly tag: 'take';
      readonly app: AppId;
      readonly volume: VolumeId;
      readonly copy: string;
      readonly isNew: boolean;
    }
  | { readonly tag: 'return'; readonly app: AppId; readonly volume: VolumeId }
  /** Turn the previous writer's copy, `source`, into a mirror. `at` is the time of its last write, in wall ms. */
  | {
      readonly tag: 'adopt';
      readonly volume: VolumeId;
      readonly source: string;
      readonly copy: string;
      readonly at: number;
    }
  /** Take a restored app's copy out of the trash. */
  | { readonly tag: 'retrieve'; readonly volume: VolumeId; readonly copy: string }
  /** Delete all that the trash has of a purged app's volume. */
  | { readonly tag: 'erase'; readonly volume: VolumeId }
  /** Release a hold that no running operation uses. */
  | { readonly tag: 'release'; readonly app: AppId; readonly volume: VolumeId }
  /** Discard a copy that the ledger no longer needs. An overruled one is set aside for the user. */
  | {
      readonly tag: 'discard';
      readonly volume: VolumeId;
      readonly copy: string;
      readonly isOverruled?: true;
      readonly wasFollower?: true;
    };

const appsWithVolumes = valuesWhere((app: App) => app.volumes.size > 0 || app.destroyedVolumes.size > 0);

/**
 * Plans this peer's volume tasks from the ledger and the copies on its disk. A volume's peer is its only writer, so the
 * local view is authoritative. The last copy of a volume is kept until the ledger shows that another is ready.
 * @param busy volumes that are being copied on this peer; they are skipped
 */
export function planVolumes(
  view: View,
  self: PeerId,
  held: readonly HeldCopy[],
  busy: ReadonlySet<VolumeId>,
  trashed: readonly TrashedCopy[] = [],
): readonly VolumeStep[] {
  // A removal can undo this peer's own takeover, and joining again brings it back.
  if (view.members.get(self)?.state === 'removed') return [];
  const steps: VolumeStep[] = [];
  const kept = new Set<string>();
  const overruled = new Set<string>();
  const withRoles = new Set<VolumeId>();
  // Keep copies of unknown volumes, because their ops may not have arrived yet.
  const known = new Set<VolumeId>();
  const expiring = trashed.filter(({ isKept }) => isKept !== true);
  for (const app of appsWithVolumes(view.apps)) {
    const { volumes, destroyedVolumes, destroyed, fate, sparedCopies = [] } = app;
    for (const copy of sparedCopies) overruled.add(copy);
    for (const id of [...volumes.keys(), ...destroyedVolumes.keys()]) {
      known.add(id);
      if (fate?.tag === 'purged' && expiring.some(({ volume }) => volume === id))
        steps.push({ tag: 'erase', volume: id });
    }
    if (destroyed) continue;
    for (const volume of volumes.values()) {
      for (const copy of copiesToKeep(volume, self, held)) kept.add(keyOf(volume.id, copy));
      for (const copy of volume.overruled ?? []) overruled.add(copy);
      if (volume.roles !== undefined) withRoles.add(volume.id);
      if (busy.has(volume.id)) continue;
      const sources = isAwaitedVolume(app, volume) ? trashed : expiring;
      const first = fate === undefined ? [] : retrievals(volume, self, held, sources);
      steps.push(...(first.length > 0 ? first : stepsFor(view, app, volume, self, held)));
    }
  }
  for (const { volume, copy, state } of held) {
    // Received copies are ahead of the ledger, so they expire by age instead.
    if (state === 'arrived' || !known.has(volume) || kept.has(keyOf(volume, copy)) || busy.has(volume))
      continue;
    steps.push({
      tag: 'discard',
      volume,
      copy,
      ...(overruled.has(copy) && { isOverruled: true }),
      ...(withRoles.has(volume) && { wasFollower: true }),
    });
  }
  return steps;
}

/**
 * The volumes whose writer is away, has a failing disk, or has found damage, and those whose mirror is not verified.
 * @param now wall ms; if omitted, no app leaves the trash
 */
export function volumesAtRisk(
  view: View,
  peers: readonly PeerStatus[],
  now: number = 0,
): readonly VolumeId[] {
  const isSound = (app: AppId, volume: Volume): boolean => {
    if (!hasSoundWriter(peers, volume) || mirrorStatus(peers, volume)?.isKnownWhole === false) return false;
    const facts = peers.find(({ peer }) => peer === writerOf(volume))?.facts;
    return !facts?.dynos.some((dyno) => dyno.app === app && dyno.replica?.fault === 'damaged');
  };
  return appsWithVolumes(view.apps).flatMap((app) =>
    [...app.volumes.values()]
      .filter((volume) =>
        app.destroyed ? isInTrash(app, now) && !hasSoundWriter(peers, volume) : !isSound(app.id, volume),
      )
      .map(({ id }) => id),
  );
}

function stepsFor(
  view: View,
  owner: App,
  volume: Volume,
  self: PeerId,
  held: readonly HeldCopy[],
): readonly VolumeStep[] {
  const { id, place, from, ready, hold } = volume;
  const app = owner.id;
  const isLost = view.members.get(writerOf(volume))?.state === 'removed';
  if (!ready && isLost && from?.peer === self) return [{ tag: 'return', app, volume: id }];
  const adoption = adoptionOf(volume, held);
  if (adoption !== null) return [adoption];
  if (writerOf(volume) !== self) return [];
  if (ready) return hold === null ? [] : [{ tag: 'release', app, volume: id }];
  const isHere = (one: Volume): boolean =>
    held.some((each) => each.volume === one.id && each.copy === one.place.copy);
  const isMissing = ({ volume: one }: OwnedVolume): boolean => isAwaited(view, one) && !isHere(one);
  if (volume.awaited !== undefined && circleOf(view, owner).some(isMissing)) return [];
  if (isHere(volume) || from === null)
    return [{ tag: 'take', app, volume: id, copy: place.copy, isNew: from === null }];
  return [{ tag: 'return', app, volume: id }];
}

/** The hold ends only after these. */
function retrievals(
  volume: Volume,
  self: PeerId,
  held: readonly HeldCopy[],
  trashed: readonly TrashedCopy[],
): readonly VolumeStep[] {
  const { id } = volume;
  return returningPlaces(volume).flatMap(({ peer, copy }) => {
    const isIt = (each: TrashedCopy): boolean => each.volume === id && each.copy === copy;
    return peer === self && trashed.some(isIt) && !held.some(isIt)
      ? { tag: 'retrieve', volume: id, copy }
      : [];
  });
}

/** A seed becomes a mirror once the move can no longer be undone, or when a user has let it take over. */
function adoptionOf(volume: Volume, held: readonly HeldCopy[]): (VolumeStep & { tag: 'adopt' }) | null {
  const { id, place, ready, handover } = volume;
  if (handover === undefined) return null;
  const isDue = (copy: string): boolean =>
    ready ? copy === seedOf(volume)?.copy : seedName(copy) === place.copy;
  const source = held.find((each) => each.volume === id && each.state === 'live' && isDue(each.copy))?.copy;
  const at = handover.cause === 'switch' ? handover.at : handover.asOf;
  return source === undefined ? null : { tag: 'adopt', volume: id, source, copy: seedName(source), at };
}

function copiesToKeep(volume: Volume, self: PeerId, held: readonly HeldCopy[]): readonly string[] {
  return holdersOf(volume)
    .concat(volume.roles?.former ?? [])
    .flatMap(({ peer, copy }) => (peer === self ? copy : []))
    .concat(adoptionOf(volume, held)?.source ?? []);
}

function keyOf(volume: VolumeId, copy: string): string {
  return `${volume}.${copy}`;
}
