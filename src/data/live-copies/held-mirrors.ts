import { hash } from 'node:crypto';
import type { PeerId, VolumeId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { HeldMirror, MirrorPart } from '../../interfaces/mirrors.ts';
import type { Command } from '../../ledger/command.ts';
import type { View } from '../../ledger/view.ts';
import { holdersOf, mirrorOf, seedOf, writerOf } from '../../ledger/volumes/holders.ts';
import { tiedVolumes, type OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import type { Volume, VolumePlace } from '../../ledger/volumes/volume-types.ts';
import type { MirrorFact } from '../../lib/reports/mirror.ts';
import { mirrorStatus } from '../../lib/reports/mirror-status.ts';
import { fromValues } from '../../lib/collections/from-values.ts';
import { remembered } from '../../lib/collections/remembered.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { isInTrash } from '../../ledger/apps/trash/trashed-apps.ts';
import { hasSoundWriter } from './has-sound-writer.ts';

const entriesIn = fromValues((app: App): (readonly [VolumeId, Volume | null])[] => [
  ...app.volumes.values().map((volume) => [volume.id, app.destroyed ? null : volume] as const),
  ...app.destroyedVolumes.keys().map((id) => [id, null] as const),
]);

/** All volumes by id. A destroyed one is null. */
export const volumesById = remembered((apps: View['apps']) => new Map(entriesIn(apps)));

/**
 * Only the writer's current copy may change a mirror. A former writer first turns its own folder into the mirror.
 * @param folders this peer's copies that are not mirrors
 */
export function admitsFeed(
  view: View,
  from: PeerId,
  { volume: id, source }: Omit<MirrorPart, 'copy'>,
  folders: readonly { readonly copy: string }[],
): boolean {
  const volume = volumesById(view.apps).get(id);
  if (volume == null || writerOf(volume) !== from || volume.place.copy !== source) return false;
  return !folders.some(({ copy }) => copy === seedOf(volume)?.copy);
}

/** The name under which a seed becomes a mirror. It is derived, so that a takeover can name it in advance. */
export function seedName(copy: string): string {
  return hash('sha256', `seed ${copy}`).slice(0, 16);
}

/**
 * This peer's mirrors, and its seeds that are not mirrors yet. A user can let either take over.
 * @param now wall ms
 */
export function withSeeds(
  view: View,
  mirrors: readonly HeldMirror[],
  folders: readonly { readonly volume: VolumeId; readonly copy: string }[],
  now: number,
): readonly HeldMirror[] {
  const seeds = folders.flatMap(({ volume: id, copy }): readonly HeldMirror[] => {
    const volume = volumesById(view.apps).get(id);
    if (volume?.handover === undefined || seedOf(volume)?.copy !== copy) return [];
    const instant = { source: copy, ageMs: Math.abs(now - volume.handover.at), isMeasured: false };
    return [{ volume: id, copy: seedName(copy), isFed: false, instant }];
  });
  return [...mirrors.filter(({ volume }) => !seeds.some((seed) => seed.volume === volume)), ...seeds];
}

/**
 * A `spare` mirror is left over, or belongs to a move whose op may still arrive.
 * @param now wall ms; if omitted, no app leaves the trash
 */
export function needOf(
  view: View,
  peers: readonly PeerStatus[],
  self: PeerId,
  held: HeldMirror,
  now: number = 0,
): 'needed' | 'spare' | 'none' {
  const volume = volumesById(view.apps).get(held.volume);
  if (volume === null) return mayBeLastCopy(view, peers, held.volume, now) ? 'needed' : 'none';
  if (volume === undefined || held.isFed || !volume.ready || volume.hold === 'move') return 'needed';
  if (writerOf(volume) === self) return 'spare';
  if (holdersOf(volume).some(({ peer }) => peer === self)) return 'needed';
  const hasWriter = peers.some(({ peer, verdict }) => peer === writerOf(volume) && verdict === 'alive');
  // Even a damaged mirror may have the last files.
  if (volume.mirror?.isOn === true && held.instant === null && !hasWriter) return 'needed';
  const successor = mirrorStatus(peers, volume);
  // The successor may have begun with older files than these.
  const isReplaced =
    successor !== null &&
    successor.isKnownWhole &&
    successor.peer === mirrorOf(volume)?.peer &&
    (successor.ageSeconds ?? Infinity) * 1_000 <= (held.instant?.ageMs ?? 0);
  return volume.mirror?.isOn === true && held.instant !== null && !isReplaced ? 'needed' : 'spare';
}

/** A destroyed app's files are in its writer's trash. If that host is away or lost, a restore may need the mirror. */
function mayBeLastCopy(
  { apps, members }: View,
  peers: readonly PeerStatus[],
  id: VolumeId,
  now: number,
): boolean {
  const app = apps.values().find(({ fate, volumes }) => fate?.tag === 'destroyed' && volumes.has(id));
  const volume = app?.volumes.get(id);
  const isAway = ({ peer }: VolumePlace): boolean =>
    members.get(peer)?.state === 'member' &&
    !peers.some((each) => each.peer === peer && each.verdict === 'alive');
  if (app === undefined || volume === undefined) return false;
  const isLost = members.get(writerOf(volume))?.state === 'removed' || !hasSoundWriter(peers, volume);
  return holdersOf(volume).some(isAway) || (isLost && isInTrash(app, now));
}

/** Whether a spare mirror must be compared with its volume before it goes. Only a user may give up newer files. */
export function keepsNewerMirror({ mirror }: Volume): boolean {
  return mirror?.isOn === true || mirror?.inherits === 'all';
}

/** @param now wall ms */
export function heldFact(
  view: View,
  { volume, copy, instant, isDamaged }: HeldMirror,
  now: number,
): MirrorFact {
  const fact = { copy, ...(isDamaged === true && { isDamaged }) };
  if (instant === null) return fact;
  const seconds = ageMsOf(volumesById(view.apps).get(volume), instant, now) / 1_000;
  const step = seconds <= 120 ? 5 : 60;
  return { ...fact, ageSeconds: Math.max(1, Math.ceil(seconds / step)) * step };
}

/** Moves a volume, and those tied to it, to their complete mirrors on this peer. */
export function takeOver(
  view: View,
  owned: OwnedVolume,
  here: { readonly self: PeerId; readonly held: readonly HeldMirror[]; readonly now: number },
  cause: 'failover' | 'forced',
): Command & { type: 'volume.handOver' } {
  const parts = tiedVolumes(view, owned).flatMap(({ app, volume }) => {
    const held = here.held.find((each) => each.volume === volume.id);
    if (held?.instant == null || writerOf(volume) !== writerOf(owned.volume)) return [];
    const isFenced = cause === 'failover';
    const asOf = Math.max(0, Math.floor(here.now - ageMsOf(volume, held.instant, here.now)));
    return {
      app: app.id,
      volume: volume.id,
      source: volume.place.copy,
      copy: held.copy,
      handover: { cause, asOf, ...(isFenced && { isFenced }) },
    };
  });
  return { type: 'volume.handOver', to: here.self, parts };
}

/** A former writer's folder has the files of the switch, however late it became the mirror. */
function ageMsOf(
  volume: Volume | null | undefined,
  instant: NonNullable<HeldMirror['instant']>,
  now: number,
): number {
  const movedAt = volume?.place.copy === instant.source ? now : (volume?.handover?.at ?? now);
  return Math.max(instant.ageMs, now - movedAt);
}
