import { hash } from 'node:crypto';
import { needsRun } from '../../ledger/restore-points/points.ts';
import { repositoryName, scheduleId } from '../../ledger/backups/schedule-names.ts';
import type { BackupRun, BackupSchedule } from '../../ledger/backups/backup-types.ts';
import { backupRunsOf } from '../../ledger/backups/backup-duties.ts';
import { backupTargetText, hostOfTarget, isSamePlace } from '../../ledger/backups/describe-backup.ts';
import { failedCheck } from '../../ledger/backups/failed-backups.ts';
import { backupChoice, schedulesOf } from '../../ledger/protection/opt-outs.ts';
import { policyOf } from '../../ledger/protection/policy.ts';
import type { View } from '../../ledger/view.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { backupHosts, isLeftToCluster, isOutgrown, lendingSchedules } from './backup-targets.ts';
import type { Room } from './room.ts';
import { USB_HINT } from '../../lib/limits/disk-reserve.ts';
import type { PeerId } from '../../ids.ts';
import { homeOf } from '../../ledger/volumes/home-of.ts';
import { coveringSchedules, runsWith } from '../../ledger/backups/cluster-cover.ts';
import { type DataSubject, dynosOn, type Finding, isNew, isOfServer, liveHost, type Sight } from './sight.ts';
import { daysKept, nightlyRuns } from '../backups/nightly-runs.ts';
import { isSpared } from '../../ledger/backups/spared-targets.ts';
import { shortenedRetention } from '../backups/shortened-retention.ts';
import { standingOf } from '../../ledger/backups/proofs.ts';

type Place = Pick<BackupSchedule, 'target' | 'passphrase'>;

/** @param owned the volume itself, or that of a database's server */
export function* planBackups(
  sight: Sight,
  room: Room,
  subject: DataSubject,
  owned: OwnedVolume,
): Generator<Finding> {
  const { view } = sight;
  const { hasBackups, usesOutside } = policyOf(view);
  const choice = backupChoice(view, subject);
  const active = schedulesOf(view, subject).filter(
    ({ isInherited, isEnded }) => isInherited === true && !isEnded,
  );
  const places: Place[] = [];
  let isLeft = false;
  if (hasBackups && choice !== 'policy')
    yield {
      tag: 'opt-out',
      subject,
      text: choice === 'own' ? 'has its own backup schedule' : 'has no backup schedule',
    };
  else if (hasBackups) {
    if (liveHost(sight, writerOf(owned.volume)) === null || !owned.volume.ready) return;
    if (
      active.length === 0 &&
      isNew(sight, owned) &&
      !dynosOn(sight, owned).some(({ phase }) => phase === 'up')
    ) {
      yield { tag: 'wait', subject, text: 'gets backups once it is in use' };
      return;
    }
    const hosts = backupHosts(sight, room, owned, active);
    const isSettled = (peer: PeerId): boolean =>
      active.some(({ target }) => isSamePlace(target, { type: 'peer', peer }));
    if (sight.isMeasuring?.(owned) === true && !(hosts.length > 0 && hosts.every(isSettled))) {
      yield { tag: 'wait', subject, text: 'gets a host for its backups once it has been measured' };
      return;
    }
    isLeft = hosts.length === 0 && isLeftToCluster(view, { subject }, owned);
    const isStuck = (each: BackupSchedule): boolean =>
      hosts.length === 1 && hostOfTarget(each.target) === hosts[0] && isOutgrown(sight, each, owned);
    if (isLeft)
      yield {
        tag: 'gap',
        subject,
        text: `is only in the cluster's backups, because ${room.whyNone([owned])}`,
      };
    else if (hosts.length === 0 || active.some(isStuck)) {
      const lack = hosts.length === 0 ? 'has no backups' : 'gets no new backups';
      const hint = coveringSchedules(view, owned).length === 0 ? `. ${USB_HINT}` : '';
      yield { tag: 'gap', subject, text: `${lack} on a host, because ${room.whyNone([owned])}${hint}` };
    }
    for (const peer of hosts) places.push({ target: { type: 'peer', peer }, passphrase: null });
    if (usesOutside) places.push(...lendingSchedules(view, active));
  }
  if (hasBackups && choice === 'own' && !hasOwnBackup(view, subject)) return;
  const wanted = places.map((place) =>
    scheduleAt(sight, subject, place, subject.type === 'volume' && !isOfServer(sight, owned)),
  );
  for (const schedule of wanted)
    if (!active.some((each) => settingsOf(each) === settingsOf(schedule)))
      yield change(sight, subject, schedule);
  for (const schedule of active)
    if (!wanted.some(({ id }) => id === schedule.id))
      yield change(sight, subject, { ...schedule, isEnded: true });
  yield* replacedBackups(sight, subject, owned, isLeft ? coveringSchedules(view, owned) : []);
}

/** Differs from the id of a user's schedule to the same target, which therefore starts afresh as it would without a policy. */
export function inheritedId({ subject, target }: Pick<BackupSchedule, 'subject' | 'target'>): string {
  return hash('sha256', `policy ${scheduleId(subject, target)}`).slice(0, 8);
}

function scheduleAt(
  sight: Sight,
  subject: DataSubject,
  { target, passphrase }: Place,
  usesRestic: boolean,
): BackupSchedule {
  const { view, now, settleMs } = sight;
  const { cron, zone, keep } = policyOf(view);
  const id = inheritedId({ subject, target });
  const before = view.backups.schedules.get(id);
  const continues =
    before !== undefined &&
    !(before.isEnded && failedCheck(view, before) !== null) &&
    (passphrase === null ||
      before.passphrase === null ||
      sight.isSamePassphrase(before.passphrase, passphrase));
  // Two peers that plan at once choose the same name.
  const mark = hash('sha256', `${id} ${before?.repository} ${passphrase?.join()}`).slice(0, 6);
  const repository = (continues ? before.repository : undefined) ?? repositoryName(view, subject, mark);
  const firstAt = (before?.isEnded === false ? before.firstAt : undefined) ?? now + (settleMs ?? 0);
  return {
    id,
    subject,
    target,
    cron,
    zone,
    keep,
    passphrase,
    ...(usesRestic && { repository }),
    isEnded: false,
    isInherited: true,
    firstAt,
  };
}

/** A user's schedule may never work, so the policy's goes on until then. */
function hasOwnBackup(view: View, subject: DataSubject): boolean {
  return schedulesOf(view, subject).some(
    ({ id, isInherited, isEnded }) =>
      isInherited !== true &&
      !isEnded &&
      backupRunsOf(view, id).some(({ error, missing }) => error === null && missing === undefined),
  );
}

function settingsOf({ id, cron, zone, keep, passphrase, repository, target }: BackupSchedule): string {
  const key = target.type === 's3' ? [target.region, target.keyId, target.secret.join()] : [];
  return JSON.stringify([id, cron, zone, keep, passphrase?.join(), repository, key]);
}

/**
 * What the policy left on a former host goes once a running schedule has enough newer backups that are no less safe.
 * @param standIns the cluster's schedules, if the policy has left the volume to them
 */
function* replacedBackups(
  sight: Sight,
  subject: DataSubject,
  owned: OwnedVolume,
  standIns: readonly BackupSchedule[],
): Generator<Finding> {
  const { view } = sight;
  const all = schedulesOf(view, subject);
  const successors = all.filter(
    (each) =>
      !each.isEnded && failedCheck(view, each) === null && standingOf(view, each.id, subject)?.failed == null,
  );
  const isBesideData = ({ target }: BackupSchedule): boolean =>
    hostOfTarget(target) === homeOf(view, owned.volume);
  const runsOf = (each: BackupSchedule): readonly BackupRun[] =>
    standIns.includes(each)
      ? runsWith(view, each, owned).filter(({ medium }) => medium !== 'memory')
      : backupRunsOf(view, each.id);
  for (const schedule of all) {
    const { id, target, keep, isEnded, isInherited } = schedule;
    if (!isEnded || isInherited !== true || id !== inheritedId(schedule)) continue;
    if (target.type !== 'peer' || liveHost(sight, target.peer) === null) continue;
    for (const run of backupRunsOf(view, id)) {
      const isReplaced = [...successors, ...standIns]
        .filter((each) => isBesideData(schedule) || !isBesideData(each))
        .some((each) => {
          const newer = runsOf(each).filter(
            ({ at, error, point, missing }) =>
              error === null && missing === undefined && point === undefined && at > run.at,
          );
          // Hourly runs and backups by hand replace no week.
          const days = Math.min(daysKept(schedule), daysKept(each));
          return newer.length >= keep && nightlyRuns(newer, each).length >= days;
        });
      if (run.file !== null && isReplaced && !needsRun(owned.app, run))
        yield {
          tag: 'expire',
          subject,
          text: `loses an expired backup on ${backupTargetText(view, target)}`,
          backup: { schedule, run, file: run.file },
        };
    }
  }
}

function change({ view, now }: Sight, subject: DataSubject, wanted: BackupSchedule): Finding {
  const place = backupTargetText(view, wanted.target);
  const { schedule, deleted } = wanted.isEnded
    ? { schedule: wanted, deleted: null }
    : shortenedRetention(view, wanted, now);
  const its = isSpared(view, wanted.target) ? 'Once you let it delete old backups, its' : 'Its';
  const text = schedule.isEnded
    ? `gets no more backups to ${place}`
    : `gets backups to ${place}, and keeps ${schedule.keep}${deleted === null ? '' : `. ${its} ${deleted}`}`;
  return { tag: 'write', subject, text, command: { type: 'backup.schedule', schedule, isByPolicy: true } };
}
