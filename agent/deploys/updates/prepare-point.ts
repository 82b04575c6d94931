import { hostForBackup, volumesOfJob } from '../../../src/api/updates/point-data.ts';
import {
  findSnapshot,
  isPrepared,
  mayReach,
  snapshotSchedules,
} from '../../../src/api/updates/point-snapshots.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { hostOfTarget } from '../../../src/ledger/backups/describe-backup.ts';
import { backupsInReach } from '../../../src/ledger/reach.ts';
import { findPoint } from '../../../src/ledger/restore-points/points.ts';
import type { OwnedVolume } from '../../../src/ledger/volumes/tied-volumes.ts';
import { FLOOR_MIB } from '../../../src/lib/limits/disk-need.ts';
import type { PointWork } from './point-steps.ts';
import { policyOf } from '../../../src/ledger/protection/policy.ts';

type Need = { readonly host: PeerId; readonly bytes: number; readonly disk: 'blobs' | 'volumes' };

const MIB = 1024 ** 2;

/** Does what can be done while the apps run: a first pass of restic, and a check of the room for full copies. */
export async function preparePoint(work: PointWork, apps: readonly App[]): Promise<void> {
  const { localPeer, job } = work;
  const needs = apps.flatMap((app) => restoreNeeds(work, app));
  mustHaveRoom(work, needs);
  for (const app of apps)
    for (const volume of volumesOfJob(localPeer.view(), app, job)) {
      if (await sendFirstPass(work, { app, volume })) continue;
      // The estimate ignores compression, so in an older cluster it could refuse a `catalogue:update` that always worked.
      if (!policyOf(localPeer.view()).hasBackups) continue;
      const bytes = await archiveBytes(work, { app, volume });
      // The volume's host packs the archive, and keeps it until it is sent.
      mustHaveRoom(work, [{ host: volume.place.peer, bytes, disk: 'blobs' }]);
      needs.push({ host: hostForBackup(volume, localPeer.peers()), bytes, disk: 'blobs' });
    }
  mustHaveRoom(work, needs);
}

/** Returns false if the volume needs an archive. A failed run raises the schedule's usual alarm. */
async function sendFirstPass(
  { localPeer, backups, job, signal }: PointWork,
  owned: OwnedVolume,
): Promise<boolean> {
  for (const schedule of snapshotSchedules(localPeer.view(), owned)) {
    signal.throwIfAborted();
    const isDone = (): boolean => isPrepared(localPeer.view(), schedule, job.number);
    if (!isDone() && mayReach(localPeer.peers(), hostOfTarget(schedule.target)))
      await backups.run(schedule.id, job.number);
    if (isDone()) return true;
  }
  return false;
}

/** Assumes files that do not compress, such as photos. If measuring takes too long, an earlier archive is the guess. */
async function archiveBytes({ volumes }: PointWork, { app, volume }: OwnedVolume): Promise<number> {
  const { bytes } = await volumes.status({ app: app.id, volume: volume.id });
  const last = backupsInReach(app).find((each) => each.volume === volume.id)?.bytes;
  return bytes ?? last ?? 0;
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

function mustHaveRoom({ localPeer }: PointWork, needs: readonly Need[]): void {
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
          `"${facts.name}" has ${free} MiB free, but needs about ${mib} MiB for a copy of the volumes`,
        );
    }
  }
}
