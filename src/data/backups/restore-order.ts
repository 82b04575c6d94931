/* In which order a restore brings back the volumes of a cluster. */
import type { VolumeId } from '../../ids.ts';
import { snapshotsOf } from '../../ledger/backups/snapshots.ts';
import { type StoredBackup, storedBackups } from '../../ledger/backups/stored-backups.ts';
import type { View } from '../../ledger/view.ts';
import { circleOf } from '../../ledger/volumes/awaited-volumes.ts';
import type { AwaitedBackup } from '../../ledger/volumes/recovery-types.ts';
import type { AppVolume } from './obstacles.ts';
import { isServerVolume } from './restic-rules.ts';

/** This much takes seconds, so it is fetched while a failure still changes nothing. */
const EARLY_BYTES_MAX = 32 * 1024 ** 2;

/** Groups volumes by circle, and puts the smallest circle first. */
export function inOrderOfSize<Each extends AppVolume>(
  view: View,
  volumes: readonly Each[],
  bytesOf: (each: Each) => number,
): readonly { readonly volumes: readonly Each[]; readonly bytes: number }[] {
  const keyOf = ({ app }: Each): string =>
    circleOf(view, app)
      .map(({ volume }) => volume.id)
      .sort()
      .join();
  return [...Map.groupBy(volumes, keyOf).values()]
    .map((circle) => ({ volumes: circle, bytes: circle.reduce((sum, each) => sum + bytesOf(each), 0) }))
    .sort((a, b) => a.bytes - b.bytes);
}

/** The volumes that arrive after the cluster has started. Kith's database servers never do, because any app may need them. */
export function lateVolumes<Each extends AppVolume>(
  view: View,
  volumes: readonly Each[],
  bytesOf: (each: Each) => number,
): ReadonlySet<VolumeId> {
  let sum = 0;
  const late = inOrderOfSize(
    view,
    volumes.filter((each) => !isServerVolume(each)),
    bytesOf,
  ).filter(({ bytes }) => {
    sum += bytes;
    return sum > EARLY_BYTES_MAX;
  });
  return new Set(late.flatMap((circle) => circle.volumes.map(({ volume }) => volume.id)));
}

export function findAwaitedBackup(
  view: View,
  volume: VolumeId,
  { run, file }: AwaitedBackup,
): StoredBackup | undefined {
  return storedBackups(view)
    .filter((whole) => whole.run.id === run)
    .flatMap((whole) => [whole, ...snapshotsOf(whole, volume), ...snapshotsOf(whole, volume, 'between')])
    .find((each) => each.file.sha256 === file);
}
