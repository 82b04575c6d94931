/*
 * The policy writes ordinary wishes and schedules, and marks them as inherited. One without the mark is a user's choice,
 * which the policy never replaces. So an opt-out needs no separate record.
 */
import { dequal } from 'dequal';
import type { BackupSchedule, BackupSubject } from '../backups/backup-types.ts';
import { isPointSchedule } from '../backups/point-schedules.ts';
import type { View } from '../view.ts';
import type { Volume } from '../volumes/volume-types.ts';

/** Who decides: the policy, or a user who has chosen a setting or turned it off. */
export type Choice = 'policy' | 'own' | 'off';

export function copyChoice({ mirror, replication }: Volume): Choice {
  if (replication !== undefined) return replication.isOn ? 'policy' : 'off';
  if (mirror === undefined || mirror.inherits === 'all') return 'policy';
  return mirror.isOn ? 'own' : 'off';
}

export function failoverChoice({ mirror }: Volume): Choice {
  if (mirror === undefined || mirror.inherits !== undefined) return 'policy';
  return mirror.isOn && mirror.failover === 'auto' ? 'own' : 'off';
}

export function backupChoice(view: Pick<View, 'backups'>, subject: BackupSubject): Choice {
  const chosen = schedulesOf(view, subject).filter(({ isInherited }) => isInherited !== true);
  if (chosen.length === 0) return 'policy';
  return chosen.every(({ isEnded }) => isEnded) ? 'off' : 'own';
}

/** Includes those that have ended, but not those of restore points. */
export function schedulesOf(
  { backups }: Pick<View, 'backups'>,
  subject: BackupSubject,
): readonly BackupSchedule[] {
  return [...backups.schedules.values()].filter(
    (each) => dequal(each.subject, subject) && !isPointSchedule(each),
  );
}

/** A running schedule to a target that a user has named for other data. Only policies before format 24 make them. */
export function isBorrowed({ isInherited, isEnded, subject, target }: BackupSchedule): boolean {
  return isInherited === true && !isEnded && subject.type !== 'cluster' && target.type !== 'peer';
}
