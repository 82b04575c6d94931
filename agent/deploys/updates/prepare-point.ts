import { hostForBackup, volumesOfJob } from '../../../src/api/updates/point-data.ts';
import { findSnapshot, isPrepared, mayReach } from '../../../src/api/updates/point-snapshots.ts';
import { snapshotSchedules } from '../../../src/api/updates/snapshot-schedules.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { hostOfTarget } from '../../../src/ledger/backups/describe-backup.ts';
import { backupsInReach } from '../../../src/ledger/reach.ts';
import { findPoint } from '../../../src/ledger/restore-points/points.ts';
import type { OwnedVolume } from '../../../src/ledger/volumes/tied-volumes.ts';
import { FLOOR_MIB } from '../../../src/lib/limits/disk-need.ts';
import { USB_HINT } from '../../../src/lib/limits/disk-reserve.ts';
import { COMPRESSION_MAX, snapshotSize, usedOnVolumesDisk } from '../../../src/lib/limits/size-guesses.ts';
import type { BackupSchedule } from '../../../src/ledger/backups/backup-types.ts';
import { isPointSchedule } from '../../../src/ledger/backups/point-schedules.ts';
import { measuredBytes } from '../../lib/measured-bytes.ts';
import { recordPointSchedule } from '../lib/record-point-schedule.ts';
import type { PointWork } from './point-steps.ts';
import { policyOf } from '../../../src/ledger/protection/policy.ts';

type Need = { readonly host: PeerId; readonly bytes: number; readonly disk: 'blobs' | 'volumes' };

const MIB = 1024 ** 2;

/** Does what can be done while the apps run: a first pass of restic, and checks of the backups and of the room. */
export async function preparePoint(work: PointWork, apps: readonly App[]): Promise<void> {
  const { localPeer, job } = work;
  const needs = apps.flatMap((app) => restoreNeeds(work, app));
  mustHaveRoom(work, needs);
  for (const app of apps) await mustHaveSnapshots(work, app);
  for (const app of apps)
    for (const volume of volumesOfJob(localPeer.view(), app, job)) {
      const failures: string[] = [];
      if (await sendFirstPass(work, { app, volume }, failures)) continue;
      const bytes = await archiveBytes(work, { app, volume });
      const why = `. No restic repository can take "${volume.name}"${failures.length > 0 ? `: ${failures.at(-1)}` : `. ${USB_HINT}`}`;
      // The volume's host packs the archive, and keeps it until it is sent.
      mustHaveRoom(work, [{ host: volume.place.peer, bytes, disk: 'blobs' }], why);
      needs.push({ host: hostForBackup(volume, localPeer.peers()), bytes, disk: 'blobs' });
      mustHaveRoom(work, needs, why);
    }
}

/**
 * Returns false if the volume needs an archive. A failed run of the volume's own schedule raises its usual alarm.
 * @param failures receives the reason for each repository that could not take the volume
 */
async function sendFirstPass(work: PointWork, owned: OwnedVolume, failures: string[]): Promise<boolean> {
  const { localPeer, backups, job, signal } = work;
  const isDone = (schedule: BackupSchedule): boolean => isPrepared(localPeer.view(), schedule, job.number);
  const schedules = snapshotSchedules(localPeer.view(), owned);
  if (schedules.some(isDone)) return true;
  for (const schedule of schedules) {
    signal.throwIfAborted();
    const obstacle = !mayReach(localPeer.peers(), hostOfTarget(schedule.target))
      ? 'The host with its backups is not reachable'
      : isPointSchedule(schedule)
        ? await recordPointSchedule(work, schedule)
        : null;
    const run = obstacle === null ? await backups.run(schedule.id, job.number) : null;
    if (isDone(schedule)) return true;
    const error = obstacle ?? localPeer.view().backups.runs.find(({ id }) => id === run)?.error;
    if (error != null) failures.push(error);
  }
  return false;
}

/** Assumes files that do not compress, such as photos. The app runs while this waits for the volume's size. */
async function archiveBytes({ localPeer, volumes, signal }: PointWork, owned: OwnedVolume): Promise<number> {
  const { app, volume } = owned;
  const view = localPeer.view();
  const last = backupsInReach(app).find((each) => each.volume === volume.id)?.bytes;
  const disk = localPeer.peers().find(({ peer }) => peer === volume.place.peer)?.facts?.disk;
  const bytes =
    (await measuredBytes(volumes, owned, signal)) ??
    snapshotSize(view, owned) ??
    last ??
    (disk && usedOnVolumesDisk(disk));
  if (bytes === undefined)
    throw new PlatformError('unavailable', `The size of the volume "${volume.name}" is unknown`);
  // Without the policy's backups no snapshot shows the size, and a strict estimate could refuse an update that fits.
  return policyOf(view).hasBackups ? bytes : Math.min(last ?? Infinity, bytes / COMPRESSION_MAX);
}

/** With their disk unplugged, the app would be stopped for a full archive, and then stay stopped. */
async function mustHaveSnapshots({ localPeer, backups, job, signal }: PointWork, app: App): Promise<void> {
  for (const { volume, run } of findPoint(app, job.to)?.volumes ?? []) {
    const stored = findSnapshot(localPeer.view(), run);
    if (stored !== undefined && job.only?.includes(volume) !== false)
      await backups.mustHaveSnapshot(stored, signal);
  }
}

/** A restore unpacks the old files beside the present ones. */
function restoreNeeds({ localPeer, job }: PointWork, app: App): readonly Need[] {
  return (findPoint(app, job.to)?.volumes ?? []).flatMap(({ volume, backup, run }) => {
    const host = app.volumes.get(volume)?.place.peer;
    const file = backup === null ? findSnapshot(localPeer.view(), run)?.file : app.backups.get(backup);
    return host === undefined || file === undefined
      ? []
      : { host, bytes: file.bytes, disk: 'volumes' as const };
  });
}

function mustHaveRoom({ localPeer }: PointWork, needs: readonly Need[], why = ''): void {
  for (const { peer, facts } of localPeer.peers()) {
    if (facts?.disk === undefined) continue;
    const { freeMiB, volumesFreeMiB = freeMiB } = facts.disk;
    const own = needs.filter(({ host }) => host === peer);
    for (const [free, list] of Map.groupBy(own, ({ disk }) =>
      disk === 'volumes' ? volumesFreeMiB : freeMiB,
    )) {
      const mib = Math.ceil(list.reduce((sum, { bytes }) => sum + bytes, 0) / MIB) + FLOOR_MIB;
      if (mib > free)
        throw new PlatformError(
          'disk_full',
          `"${facts.name}" has ${free} MiB free, but needs about ${mib} MiB for a copy of the volumes${why}`,
        );
    }
  }
}
