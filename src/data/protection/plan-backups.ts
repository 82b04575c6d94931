import { hash } from 'node:crypto';
import { needsRun } from '../../ledger/restore-points/points.ts';
import { repositoryName, scheduleId } from '../../ledger/backups/schedule-names.ts';
import type { BackupSchedule } from '../../ledger/backups/backup-types.ts';
import { backupRunsOf } from '../../ledger/backups/backup-duties.ts';
import { backupTargetText, hostOfTarget } from '../../ledger/backups/describe-backup.ts';
import { failedCheck } from '../../ledger/backups/failed-backups.ts';
import { backupChoice, schedulesOf } from '../../ledger/protection/opt-outs.ts';
import { policyOf } from '../../ledger/protection/policy.ts';
import type { View } from '../../ledger/view.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { backupHosts, outsideModel } from './backup-targets.ts';
import type { Room } from './room.ts';
import { type DataSubject, dynosOn, type Finding, isNew, isOfServer, liveHost, type Sight } from './sight.ts';
import { standingOf } from '../../ledger/backups/proofs.ts';

/** An admin gets an hour to object before other apps' data goes to a target that was chosen for one. */
const OUTSIDE_FACTOR = 60;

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
    if (hosts.length === 0)
      yield { tag: 'gap', subject, text: `has no backups on a host, because ${room.whyNone([owned])}` };
    for (const peer of hosts) places.push({ target: { type: 'peer', peer }, passphrase: null });
    const model = usesOutside ? outsideModel(view, active) : undefined;
    if (model !== undefined) places.push(model);
  }
  if (hasBackups && choice === 'own' && !hasOwnBackup(view, subject)) return;
  const wanted = places.map((place) => scheduleAt(sight, subject, place, !isOfServer(sight, owned)));
  for (const schedule of wanted)
    if (!active.some((each) => settingsOf(each) === settingsOf(schedule)))
      yield change(view, subject, schedule);
  for (const schedule of active)
    if (!wanted.some(({ id }) => id === schedule.id))
      yield change(view, subject, { ...schedule, isEnded: true });
  yield* replacedBackups(sight, subject, owned);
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
  const firstAt =
    (before?.isEnded === false ? before.firstAt : undefined) ??
    now + (settleMs ?? 0) * (target.type === 'peer' ? 1 : OUTSIDE_FACTOR);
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
      isInherited !== true && !isEnded && backupRunsOf(view, id).some(({ error }) => error === null),
  );
}

function settingsOf({ id, cron, zone, keep, passphrase, repository, target }: BackupSchedule): string {
  const key = target.type === 's3' ? [target.region, target.keyId, target.secret.join()] : [];
  return JSON.stringify([id, cron, zone, keep, passphrase?.join(), repository, key]);
}

/** What the policy left on a former host goes once a running schedule has enough newer backups that are no less safe. */
function* replacedBackups(sight: Sight, subject: DataSubject, owned: OwnedVolume): Generator<Finding> {
  const { view } = sight;
  const all = schedulesOf(view, subject);
  const successors = all.filter(
    (each) =>
      !each.isEnded && failedCheck(view, each) === null && standingOf(view, each.id, subject)?.failed == null,
  );
  const isBesideData = ({ target }: BackupSchedule): boolean =>
    hostOfTarget(target) === writerOf(owned.volume);
  for (const schedule of all) {
    const { id, target, keep, isEnded, isInherited } = schedule;
    if (!isEnded || isInherited !== true || id !== inheritedId(schedule)) continue;
    if (target.type !== 'peer' || liveHost(sight, target.peer) === null) continue;
    for (const run of backupRunsOf(view, id)) {
      const isReplaced = successors
        .filter((each) => isBesideData(schedule) || !isBesideData(each))
        .some(
          (each) =>
            backupRunsOf(view, each.id).filter(
              ({ at, error, point }) => error === null && point === undefined && at > run.at,
            ).length >= keep,
        );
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

function change(view: View, subject: DataSubject, schedule: BackupSchedule): Finding {
  const place = backupTargetText(view, schedule.target);
  const text = schedule.isEnded
    ? `gets no more backups to ${place}`
    : `gets backups to ${place}, and keeps ${schedule.keep}`;
  return { tag: 'write', subject, text, command: { type: 'backup.schedule', schedule, isByPolicy: true } };
}
