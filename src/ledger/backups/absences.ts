/* Backups whose files were not in their place at the last look. Their records stay, because the files may come back. */
import type { Register } from '../register.ts';
import type { Absence, BackupRun, BackupSchedule, MissingRun } from './backup-types.ts';
import { locationOfRun } from './describe-backup.ts';
import { placeId } from './schedule-names.ts';

/** By `placeId`. */
export type AbsencesState = ReadonlyMap<string, Register<readonly MissingRun[]>>;

/** Each is about one backup. */
export const ABSENCE_TEXTS: Readonly<Record<Absence, string>> = {
  away: 'its disk is not mounted, or its folder is gone',
  file: 'its file was deleted',
  repository: 'its restic repository was deleted',
  snapshot: 'its restic snapshot was deleted',
};

export function withAbsence(
  run: BackupRun,
  schedule: BackupSchedule | undefined,
  absences: AbsencesState,
): BackupRun {
  if (schedule === undefined || run.file === null) return run;
  const found = absences.get(placeId(locationOfRun(schedule, run)))?.[0]?.value;
  const missing = found?.find(({ id }) => id === run.id)?.why;
  return missing === undefined ? run : { ...run, missing };
}
