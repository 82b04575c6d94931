import { volumesOfSchedule } from '../../../../src/data/backups/obstacles.ts';
import { packsItself } from '../../../../src/data/backups/restic-rules.ts';
import type { PeerId } from '../../../../src/ids.ts';
import { activeBackupSchedules } from '../../../../src/ledger/backups/backup-duties.ts';
import type { View } from '../../../../src/ledger/view.ts';
import { writerOf } from '../../../../src/ledger/volumes/holders.ts';
import { resticVersion } from '../../lib/restic-version.ts';
import { within } from '../../../lib/waiting/within.ts';
import type { Problem } from '../../../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../../../src/monitoring/problems/problem.ts';

/** Other peers wait only 3 s for all of a host's findings. */
const ANSWER_MS = 500;

/** Reports a host without restic, if a schedule would use it there. */
export async function missingRestic(view: View, self: PeerId, name: string): Promise<Problem | null> {
  const schedules = activeBackupSchedules(view).filter(
    ({ subject, repository }) => subject.type === 'volume' || repository !== undefined,
  );
  const isUsed = schedules.some(({ repository }) => repository !== undefined);
  const hasVolume = schedules
    .flatMap((schedule) => volumesOfSchedule(view, schedule))
    .some((owned) => writerOf(owned.volume) === self && !packsItself(owned));
  if (!isUsed && !hasVolume) return null;
  const version = within(resticVersion(), ANSWER_MS, () => new Error('restic is slow'));
  if ((await version.catch(() => 'unknown')) !== null) return null;
  return problem('no_restic', { host: name, isUsed, hasVolume });
}
