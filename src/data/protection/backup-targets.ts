import { isSameSealed } from '../../ledger/same-sealed.ts';
import type { PeerId } from '../../ids.ts';
import { activeBackupSchedules, backupRunsOf } from '../../ledger/backups/backup-duties.ts';
import { findBackupSite, isOfficeTarget } from '../../ledger/backups/backup-sites.ts';
import type { BackupSchedule } from '../../ledger/backups/backup-types.ts';
import { hostOfTarget, isSamePlace } from '../../ledger/backups/describe-backup.ts';
import { isDistrusted } from '../../ledger/thefts/exposed.ts';
import type { View } from '../../ledger/view.ts';
import { holdersOf, writerOf } from '../../ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { bestFirst } from '../../hosts/nearness/best-first.ts';
import { areNear, placesOf } from '../../hosts/nearness/places.ts';
import { fitsNextBackup, type Room } from './room.ts';
import { liveHost, type Sight, subjectOfVolume } from './sight.ts';
import type { PeerFacts } from '../../facts.ts';
import { failedCheck } from '../../ledger/backups/failed-backups.ts';
import { isBorrowed, schedulesOf } from '../../ledger/protection/opt-outs.ts';
import { homeOf } from '../../ledger/volumes/home-of.ts';
import { isInClusterBackup } from '../../ledger/backups/cluster-cover.ts';
import { snapshotSize } from '../../lib/limits/size-guesses.ts';
import { lacksDataDirectory } from '../../lib/limits/disk-need.ts';

/**
 * The hosts for a volume's backups. There is a second while the first is drained, because a drain may end with a removal.
 * It may also end with a reboot, so the first keeps its place.
 */
export function backupHosts(
  sight: Sight,
  room: Room,
  owned: OwnedVolume,
  active: readonly BackupSchedule[],
): readonly PeerId[] {
  const oldestFirst = active.toSorted((a, b) => (a.firstAt ?? 0) - (b.firstAt ?? 0));
  const first = backupHost(sight, room, owned, oldestFirst, null);
  if (first === null) return [];
  if (liveHost(sight, first)?.draining !== true) return [first];
  const others = oldestFirst.filter(({ target }) => hostOfTarget(target) !== first);
  if (sight.newDrains?.includes(first) === true && !others.some(({ target }) => target.type === 'peer'))
    return [first];
  const second = backupHost(sight, room, owned, others, first);
  return second === null ? [first] : [first, second];
}

/** It changes only for a reason, because a new host needs all files again. */
function backupHost(
  sight: Sight,
  room: Room,
  owned: OwnedVolume,
  active: readonly BackupSchedule[],
  except: PeerId | null,
): PeerId | null {
  const { view, peers } = sight;
  const [writer, home] = [writerOf(owned.volume), homeOf(view, owned.volume)];
  const current = active.find(
    ({ target }) => target.type === 'peer' && view.members.get(target.peer)?.state === 'member',
  );
  const known = current === undefined ? null : hostOfTarget(current.target);
  // A volume that is away, as during a reboot, comes back. Its backups must not follow it there and back.
  if (current !== undefined && known !== null && known !== home) {
    const host = liveHost(sight, known);
    const hasFailed = backupRunsOf(view, current.id)[0]?.error != null;
    if (
      !lacksDataDirectory(host?.disk) &&
      (!hasFailed ||
        (host?.disk !== undefined && fitsNextBackup(view, current, host.disk, sight.bytesOf(owned))))
    )
      return known;
  }
  const places = placesOf(peers);
  const hosts = peers
    .flatMap(({ peer }) => liveHost(sight, peer) ?? [])
    .filter(
      ({ peer, draining }) =>
        peer !== known && peer !== except && (peer === writer || !draining) && areNear(places, writer, peer),
    )
    .filter(
      (host) => room.fits(host, [owned], 'backup') || (known === null && canResume(sight, owned, host)),
    );
  const [best] = bestFirst(hosts, [
    ({ peer }) => peer !== home,
    ({ peer }) => peer !== writer,
    ({ peer }) => !holdersOf(owned.volume).some((each) => each.peer === peer),
    ({ disk }) => disk?.freeMiB ?? 0,
  ]);
  if (best !== undefined) room.promise(best, [owned]);
  const givesUp =
    current !== undefined && isLeftToCluster(view, current, owned) && isOutgrown(sight, current, owned);
  return best ?? (givesUp ? null : known);
}

/** Whether backups of the cluster can stand in for the schedule. They cannot restore one database of a server. */
export function isLeftToCluster(
  view: View,
  { subject }: Pick<BackupSchedule, 'subject'>,
  owned: OwnedVolume,
): boolean {
  return subject.type === 'volume' && isInClusterBackup(view, owned);
}

/** Only a failure raises the question, because a running backup takes room, and measuring may wake a disk. */
export function isOutgrown(sight: Sight, schedule: BackupSchedule, owned: OwnedVolume): boolean {
  const { view } = sight;
  const { id, target, firstAt = 0 } = schedule;
  const [last] = backupRunsOf(view, id);
  const disk = target.type === 'peer' ? liveHost(sight, target.peer)?.disk : undefined;
  if (disk === undefined || last?.error == null || last.at < firstAt) return false;
  return !fitsNextBackup(view, schedule, disk, sight.bytesOf(owned) ?? snapshotSize(view, owned));
}

/** A host that still has the volume's repository needs room only for the growth. That counts if nothing else has the volume. */
function canResume(sight: Sight, owned: OwnedVolume, { peer, disk }: PeerFacts): boolean {
  const { view } = sight;
  const former = schedulesOf(view, subjectOfVolume(owned)).find(
    ({ isInherited, isEnded, target }) =>
      isInherited === true && isEnded && target.type === 'peer' && target.peer === peer,
  );
  if (former === undefined || disk === undefined || disk.trouble !== undefined) return false;
  const hasSnapshot = backupRunsOf(view, former.id).some(({ file }) => file?.restic !== undefined);
  if (!hasSnapshot || failedCheck(view, former) !== null || isInClusterBackup(view, owned)) return false;
  const bytes = sight.bytesOf(owned);
  return bytes !== null && fitsNextBackup(view, former, disk, bytes);
}

/**
 * Older policies reused the target and passphrase of a user's schedule for other data. Returns those user schedules.
 * The reuse stops when the user's schedule ends, or once the cluster is backed up outside.
 */
export function lendingSchedules(view: View, active: readonly BackupSchedule[]): readonly BackupSchedule[] {
  const borrowed = active.filter(isBorrowed);
  if (borrowed.length === 0) return [];
  const outside = activeBackupSchedules(view).filter(
    (each) => each.isInherited !== true && isUsable(view, each),
  );
  if (outside.some(({ subject }) => subject.type === 'cluster')) return [];
  return borrowed.flatMap(({ target, passphrase }) => {
    const there = outside.filter((each) => isSamePlace(each.target, target));
    return (
      there.find((each) => passphrase !== null && isSameSealed(passphrase, each.passphrase)) ?? there[0] ?? []
    );
  });
}

function isUsable(view: View, { target, passphrase }: BackupSchedule): boolean {
  if (target.type === 'peer' || passphrase === null || isDistrusted(view, passphrase)) return false;
  if (target.type === 'site')
    return !isOfficeTarget(target) && findBackupSite(view, target.name) !== undefined;
  return target.type === 's3' || view.members.get(target.peer)?.state === 'member';
}
