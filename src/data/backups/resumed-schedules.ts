/* The owner's schedules in a restored cluster. */
import { hash } from 'node:crypto';
import { dequal } from 'dequal';
import type { PeerId } from '../../ids.ts';
import { activeBackupSchedules, backupRunsOf } from '../../ledger/backups/backup-duties.ts';
import { isOfficeTarget } from '../../ledger/backups/backup-sites.ts';
import type { BackupSchedule, BackupSubject, BackupTarget } from '../../ledger/backups/backup-types.ts';
import { backupSubjectText, backupTargetText, isSamePlace } from '../../ledger/backups/describe-backup.ts';
import { repositoryName, scheduleId } from '../../ledger/backups/schedule-names.ts';
import { isSpared, SPARED_HINT } from '../../ledger/backups/spared-targets.ts';
import { isRehearsal } from '../../ledger/settings/standing.ts';
import type { View } from '../../ledger/view.ts';
import { listSome } from '../../lib/text/list-some.ts';
import { snapshotsIn } from './restic-rules.ts';

/** Time to see that the restore gave the wrong data, before that becomes the newest backup. */
export const RESUME_AFTER_MS = 3_600_000;

/** Where a schedule goes on, with the names of the files and the ids of its snapshots there. Or why it stays off. */
export type Resumption =
  | { readonly tag: 'answers'; readonly target: BackupTarget; readonly stored: ReadonlySet<string> }
  | { readonly tag: 'off'; readonly why: string };

/** The policy and a site's office make their schedules again by themselves. */
export function ownersSchedules(view: View): readonly BackupSchedule[] {
  return activeBackupSchedules(view).filter(
    ({ isInherited, target }) => isInherited !== true && !isOfficeTarget(target),
  );
}

/**
 * Where a new host may find a schedule's target, best first. A place of another kind, such as a download of a bucket,
 * is only a copy.
 * @param source the place that the restore reads, if that has the schedule's files
 */
export function placesToTry(
  target: BackupTarget,
  heir: PeerId,
  source: BackupTarget | null,
): readonly BackupTarget[] {
  if (target.type === 'peer') return [];
  const former = target.type === 'directory' ? { ...target, peer: heir } : target;
  if (source?.type !== former.type) return [former];
  return isSamePlace(former, source) ? [source] : [former, source];
}

/**
 * The id of the user's schedule for this subject and target. A resumed one still has the id that names its former host.
 * If it waits for its first backup, `firstAt` makes that due.
 */
export function scheduleKey(
  view: View,
  subject: BackupSubject,
  target: BackupTarget,
  now: number,
): Pick<BackupSchedule, 'id' | 'firstAt'> {
  const known = ownersSchedules(view).find(
    (each) => dequal(each.subject, subject) && isSamePlace(each.target, target),
  );
  if (known === undefined) return { id: scheduleId(subject, target) };
  const isWaiting =
    isSpared(view, target) && (backupRunsOf(view, known.id)[0]?.at ?? 0) < (known.firstAt ?? 0);
  return { id: known.id, ...(isWaiting && { firstAt: now }) };
}

/**
 * After a restore with --partial, a repository may be damaged, and new backups would share its data.
 * @param suspects the repositories that the restore has read
 * @returns the schedules that have not used theirs since, each with a new one
 */
export function withNewRepositories(
  view: View,
  suspects: readonly string[],
  restoredAt: number,
): readonly BackupSchedule[] {
  return ownersSchedules(view).flatMap((schedule) => {
    const { id, subject, repository } = schedule;
    if (repository === undefined || !suspects.includes(repository)) return [];
    if (snapshotsIn(view, repository).some((run) => run.schedule === id && run.at > restoredAt)) return [];
    const mark = hash('sha256', `${repository} ${restoredAt}`).slice(0, 6);
    return { ...schedule, repository: repositoryName(view, subject, mark) };
  });
}

/** @param resumptions by the ids of the schedules in `before` */
export function resumptionNotes(
  before: View,
  view: View,
  resumptions: ReadonlyMap<string, Resumption>,
): readonly string[] {
  const places = new Set(ownersSchedules(view).map(({ target }) => backupTargetText(view, target)));
  const when = isRehearsal(view) ? 'if you make this the real cluster' : 'in an hour';
  const resumed = `Scheduled backups to ${listSome([...places])} resume ${when}. They delete nothing there yet. ${SPARED_HINT}`;
  return [
    ...(places.size > 0 ? [resumed] : []),
    ...ownersSchedules(before).flatMap(({ id, subject, target }) => {
      const found = resumptions.get(id);
      return found?.tag === 'off'
        ? `Backups of ${backupSubjectText(before, subject)} to ${backupTargetText(before, target)} stay off: ${found.why}. To set them up again, see \`kith help backups:schedule\``
        : [];
    }),
  ];
}
