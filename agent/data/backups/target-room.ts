import { volumesOfSchedule } from '../../../src/data/backups/obstacles.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import { backupRunsOf } from '../../../src/ledger/backups/backup-duties.ts';
import type { BackupSchedule, BackupTarget } from '../../../src/ledger/backups/backup-types.ts';
import { coveringSchedules } from '../../../src/ledger/backups/cluster-cover.ts';
import { FLOOR_MIB } from '../../../src/lib/limits/disk-need.ts';
import { openStorage } from './open-storage.ts';
import type { BackupParts } from './parts.ts';
import { mustFit } from './must-fit.ts';
import { fitsNextBackup } from '../../../src/data/protection/room.ts';
import { COMPRESSION_MAX, snapshotSize, usedOnVolumesDisk } from '../../../src/lib/limits/size-guesses.ts';
import type { DiskFact } from '../../../src/facts.ts';
import { isPointSchedule } from '../../../src/ledger/backups/point-schedules.ts';
import { writerOf } from '../../../src/ledger/volumes/holders.ts';
import { measuredBytes } from '../../lib/measured-bytes.ts';
import { reserveMiB, USB_HINT } from '../../../src/lib/limits/disk-reserve.ts';
import { DIRECT_CALLS } from './folder-helper/file-calls.ts';
import { helperCalls } from './folder-helper/helper-calls.ts';

const MIB = 1024 ** 2;

/** Throws `disk_full` before any dyno stops, if the next archive is unlikely to fit. */
export async function mustFitArchive(
  parts: BackupParts,
  schedule: BackupSchedule,
  target: BackupTarget,
  signal: AbortSignal,
): Promise<void> {
  const { localPeer, volumes } = parts;
  const room = await roomForArchive(parts, target);
  const runs = backupRunsOf(localPeer.view(), schedule.id);
  const lastBytes = runs.find(({ file }) => file !== null)?.file?.bytes;
  if (room === null || room >= (lastBytes ?? Infinity)) return;
  let bytes = 0;
  for (const owned of volumesOfSchedule(localPeer.view(), schedule))
    bytes +=
      (await measuredBytes(volumes, owned, signal)) ??
      lastBytes ??
      snapshotSize(localPeer.view(), owned) ??
      1;
  const wasFull = /no space left/i.test(runs[0]?.error ?? '');
  mustFit(room, Math.min(bytes, lastBytes ?? (wasFull ? bytes : bytes / COMPRESSION_MAX)), target);
}

/**
 * A backup that nobody asked for must not take the reserve of a host's disk.
 * @returns how many of the bytes that the target reports as free it must leave
 */
export async function mustLeaveRoom(
  parts: BackupParts,
  schedule: BackupSchedule,
  isManual: boolean,
  signal: AbortSignal,
): Promise<number> {
  const { localPeer } = parts;
  const { target, isInherited } = schedule;
  if (isManual && (isInherited !== true || target.type !== 'peer' || isPointSchedule(schedule))) return 0;
  const keeper = await hostSharingDisk(parts, target);
  const host = localPeer.peers().find(({ peer }) => peer === keeper)?.facts;
  if (host?.disk === undefined) return 0;
  const mib = reserveMiB(host.disk.totalMiB);
  const room = await judgeRoom(parts, schedule, host.disk, signal);
  if (room === 'enough')
    return isManual ? 0 : Math.max(0, mib - (target.type === 'peer' ? FLOOR_MIB : 0)) * MIB;
  // Unlike a full disk, this gets a second try.
  if (room === 'unknown')
    throw new PlatformError(
      'unavailable',
      `Kith could not measure the volume, so it cannot tell whether the backup fits on "${host.name}"`,
      { hint: "Check the volume's host with `kith peers`" },
    );
  const view = localPeer.view();
  const isCovered = volumesOfSchedule(view, schedule).some(
    (owned) => coveringSchedules(view, owned).length > 0,
  );
  throw new PlatformError(
    'disk_full',
    `This backup would leave "${host.name}" less than ${mib} MiB of free space`,
    {
      hint:
        isInherited === true
          ? isCovered
            ? "The cluster's backup includes this volume. See `kith protection`"
            : USB_HINT
          : 'Free some space, or choose another target: see `kith help backups:schedule`',
    },
  );
}

async function judgeRoom(
  { localPeer, volumes }: BackupParts,
  schedule: BackupSchedule,
  disk: DiskFact,
  signal: AbortSignal,
): Promise<'enough' | 'short' | 'unknown'> {
  const view = localPeer.view();
  const fits = (bytes: number | null): boolean => fitsNextBackup(view, schedule, disk, bytes);
  const [owned] = volumesOfSchedule(view, schedule);
  const bytes = owned && ((await measuredBytes(volumes, owned, signal)) ?? snapshotSize(view, owned));
  if (!fits(bytes ?? null)) return 'short';
  // A user who has chosen the target gets an attempt, which stops at the reserve.
  if (owned === undefined || bytes !== null || schedule.isInherited !== true) return 'enough';
  const source = localPeer.peers().find(({ peer }) => peer === writerOf(owned.volume))?.facts?.disk;
  return source === undefined || fits(usedOnVolumesDisk(source)) ? 'enough' : 'unknown';
}

/** The host whose data directory is on the target's disk. A disk that is only for backups needs no reserve. */
async function hostSharingDisk(
  { dir, localPeer }: BackupParts,
  target: BackupTarget,
): Promise<PeerId | null> {
  if (target.type === 'peer') return target.peer;
  if (target.type !== 'directory' || target.peer !== localPeer.self) return null;
  const [own, theirs] = await Promise.all([
    DIRECT_CALLS.stat(dir.path),
    helperCalls(target.path)
      .stat(target.path)
      .catch(() => null),
  ]);
  return own.dev === theirs?.dev ? target.peer : null;
}

async function roomForArchive(parts: BackupParts, target: BackupTarget): Promise<number | null> {
  if (target.type === 's3') return null;
  const storage = openStorage(parts, target);
  await storage.removeAbandoned?.();
  return (await storage.check()).roomBytes;
}
