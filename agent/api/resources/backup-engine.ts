import { randomBytes } from 'node:crypto';
import { dequal } from 'dequal';
import { inheritedId } from '../../../src/data/protection/plan-backups.ts';
import { PlatformError } from '../../../src/errors.ts';
import { BACKUP_SECRETS } from '../../../src/interfaces/backups.ts';
import type { BackupSchedule } from '../../../src/ledger/backups/backup-types.ts';
import { failedCheck } from '../../../src/ledger/backups/failed-backups.ts';
import { isPointSchedule } from '../../../src/ledger/backups/point-schedules.ts';
import { repositoryOfFile } from '../../../src/ledger/backups/snapshots.ts';
import { storedBackups } from '../../../src/ledger/backups/stored-backups.ts';
import type { ApiRequest } from '../api.ts';
import { repositoryName } from '../../../src/ledger/backups/schedule-names.ts';

/**
 * Gives a schedule a repository if it is to use restic. A known schedule keeps its engine unless the request names one.
 * @param engine `auto` comes from clients that know about restic. Others expect archives. Null chooses as for a new schedule
 */
export async function chooseEngine(
  request: ApiRequest,
  plain: BackupSchedule,
  engine: 'restic' | 'archive' | 'auto' | null | undefined,
): Promise<{ readonly schedule: BackupSchedule; readonly notes: readonly string[] }> {
  const view = request.view();
  const before = view.backups.schedules.get(plain.id);
  const isDefault =
    (engine === null || (engine === 'auto' && before === undefined)) && plain.subject.type !== 'database';
  if (engine === 'archive' || (engine !== 'restic' && !isDefault && before?.repository === undefined))
    return { schedule: plain, notes: [] };
  const schedule = {
    ...plain,
    repository: repositoryName(view, plain.subject, randomBytes(3).toString('hex')),
  };
  if (before?.repository !== undefined) {
    const reason = whyNewRepository(request, before, plain);
    return reason === null
      ? { schedule: { ...plain, repository: before.repository }, notes: [] }
      : { schedule, notes: [`${reason}, so the next backup starts a new repository and sends all files`] };
  }
  const obstacle = await request.api.backups.whyNoRestic(schedule);
  if (obstacle === null) {
    const repository = (await restoredRepository(request, plain)) ?? schedule.repository;
    return { schedule: { ...schedule, repository }, notes: [] };
  }
  if (isDefault)
    return { schedule: plain, notes: [`This schedule writes archives instead of using restic. ${obstacle}`] };
  throw new PlatformError('invalid_params', `Cannot use restic. ${obstacle}`);
}

/**
 * A schedule's id names the host of its directory, so the new host of a restored cluster gets a new schedule. That continues
 * the repository, because the disk may have no room for a second one. After --partial, the repository may be damaged.
 */
async function restoredRepository(request: ApiRequest, plain: BackupSchedule): Promise<string | undefined> {
  const { subject, target } = plain;
  if (target.type !== 'directory') return undefined;
  const view = request.view();
  const former = storedBackups(view).find(
    ({ schedule, file }) =>
      schedule.isEnded &&
      !isPointSchedule(schedule) &&
      schedule.id !== inheritedId(plain) &&
      dequal([schedule.subject, schedule.target], [subject, target]) &&
      schedule.repository !== undefined &&
      repositoryOfFile(file) === schedule.repository &&
      whyNewRepository(request, schedule, plain) === null,
  );
  return former !== undefined && (await request.api.backups.hasRestoredFully())
    ? former.schedule.repository
    : undefined;
}

/** A new password for the same repository would leave its data key known to anyone who had the old one. */
function whyNewRepository(request: ApiRequest, before: BackupSchedule, after: BackupSchedule): string | null {
  const passphraseOf = ({ passphrase }: BackupSchedule): string | null =>
    passphrase === null ? null : request.api.localPeer.open('cluster', BACKUP_SECRETS.passphrase, passphrase);
  if (passphraseOf(before) !== passphraseOf(after)) return 'The passphrase has changed';
  return before.isEnded && failedCheck(request.view(), before) !== null ? 'The last check failed' : null;
}
