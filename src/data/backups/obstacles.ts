import { blobsOfSlug } from '../../ledger/releases/blobs-of-slug.ts';
import type { PeerId, AppId, BlobId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { BackupSchedule, BackupSubject } from '../../ledger/backups/backup-types.ts';
import { latestSlugs, essentialSlugs } from '../../ledger/reach.ts';
import type { View } from '../../ledger/view.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { variantsOf } from '../../ledger/releases/variants.ts';
import { onTodaysStack } from '../../ledger/releases/slug-stack.ts';
import { AWAITED_TEXT, isAwaited } from '../../ledger/volumes/awaited-volumes.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { endsByItself } from '../../ledger/jobs/ends-by-itself.ts';
import { isSpared } from '../../ledger/backups/spared-targets.ts';

export type AppVolume = { readonly app: App; readonly volume: Volume };

export function allVolumes(view: View): readonly AppVolume[] {
  return [...view.apps.values()]
    .filter(({ destroyed }) => !destroyed)
    .flatMap((app) => [...app.volumes.values()].map((volume) => ({ app, volume })));
}

/** The volumes whose files a schedule copies. */
export function volumesOfSchedule(
  view: View,
  { subject, without = [] }: BackupSchedule,
): readonly AppVolume[] {
  return allVolumes(view).filter((each) =>
    subject.type === 'volume'
      ? isAmong(each, [subject])
      : subject.type === 'cluster' && !isAmong(each, without),
  );
}

/** Those of a schedule's volumes that a user's command, such as `kith run bash`, keeps from being packed. */
export function volumesUnderCommands(
  view: View,
  peers: readonly PeerStatus[],
  schedule: BackupSchedule,
): readonly AppVolume[] {
  const used = peers
    .flatMap(({ verdict, facts }) => (verdict === 'alive' ? (facts?.oneOffs ?? []) : []))
    .flatMap((oneOff) => (endsByItself(oneOff) ? [] : (oneOff.volumes ?? [])));
  return volumesOfSchedule(view, schedule).filter(({ volume }) => used.includes(volume.id));
}

export function isAmong({ app, volume }: AppVolume, names: BackupSchedule['without'] = []): boolean {
  return names.some((each) => each.app === app.id && each.name === volume.name);
}

/**
 * Explains which of a subject's data is on hosts that are off. Null if all of it is reachable.
 * @param server the app that serves the subject's database, if Kith runs it
 */
export function unreachableData(
  view: View,
  subject: BackupSubject,
  server: AppId | null,
  isAlive: (peer: PeerId) => boolean,
  without: BackupSchedule['without'] = [],
): string | null {
  const isNeeded = ({ app, volume }: AppVolume): boolean => {
    if (subject.type === 'volume') return app.id === subject.app && volume.name === subject.name;
    return subject.type === 'cluster' || app.id === server;
  };
  const away = allVolumes(view).filter(
    (each) => isNeeded(each) && !isAmong(each, without) && !isAlive(writerOf(each.volume)),
  );
  return away.length === 0 ? null : away.map((each) => unreachableVolumeText(view, each)).join('. ');
}

/** A backup without these volumes would pass for the newest one of the cluster. Null if none of them is awaited. */
export function awaitedData(view: View, schedule: BackupSchedule): string | null {
  const awaited = volumesOfSchedule(view, schedule).find(
    // A half-loaded server must not become the newest backup in the target that it comes from.
    ({ volume }) =>
      isAwaited(view, volume) || (volume.recovery !== undefined && isSpared(view, schedule.target)),
  );
  return awaited === undefined
    ? null
    : `The volume "${awaited.volume.name}" of "${awaited.app.name}" ${AWAITED_TEXT}`;
}

export function unreachableVolumeText(view: View, { app, volume }: AppVolume): string {
  const host = view.members.get(writerOf(volume))?.name ?? writerOf(volume);
  return `The volume "${volume.name}" of "${app.name}" is on "${host}", which is not reachable`;
}

/**
 * Names the latest slugs, git histories and stack images that a backup of the cluster lacks.
 * @param isHostOff if false, a missing history or image is lost for good, and must not make every backup partial
 */
export function missingBlobs(
  view: View,
  isAway: (blob: BlobId) => boolean,
  isHostOff: boolean,
): readonly string[] {
  const apps = [...view.apps.values()].filter(({ destroyed }) => !destroyed);
  const slugs = apps
    .filter((app) =>
      essentialSlugs(app)
        .flatMap((slug) => blobsOfSlug(onTodaysStack(view, app, slug)))
        .some(isAway),
    )
    .map(({ name }) => `the slug of "${name}"`);
  const histories = apps
    .filter((app) =>
      latestSlugs(app)
        .flatMap(({ source }) => source ?? [])
        .slice(0, 1)
        .some(isAway),
    )
    .map(({ name }) => `the git history of "${name}"`);
  const variants = apps.flatMap((app) =>
    latestSlugs(app)
      .slice(0, 1)
      .flatMap((slug) => variantsOf(app, slug).map((each) => onTodaysStack(view, app, { ...slug, ...each })))
      .filter((variant) => blobsOfSlug(variant).some(isAway))
      .map(({ arch }) => `the slug of "${app.name}" for ${arch}`),
  );
  const images = [...view.stacks.values()]
    .filter(({ blob }) => isAway(blob))
    .map(({ name, arch }) => `the stack image "${name}" for ${arch}`);
  return (isHostOff ? [...slugs, ...variants, ...histories, ...images] : slugs).map(
    (what) => `No reachable host has ${what}`,
  );
}
