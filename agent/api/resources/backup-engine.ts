import { randomBytes } from 'node:crypto';
import { PlatformError } from '../../../src/errors.ts';
import { BACKUP_SECRETS } from '../../../src/interfaces/backups.ts';
import type { BackupSchedule } from '../../../src/ledger/backups/backup-types.ts';
import { failedCheck } from '../../../src/ledger/backups/failed-backups.ts';
import type { ApiRequest } from '../api.ts';
import { repositoryName } from '../../../src/ledger/backups/schedule-names.ts';

/**
 * Gives a schedule a repository if it is to use restic. A known schedule keeps its engine unless the request names one.
 * @param engine `auto` comes from clients that know about restic. Others expect archives
 */
export async function chooseEngine(
  request: ApiRequest,
  plain: BackupSchedule,
  engine: 'restic' | 'archive' | 'auto' | undefined,
): Promise<{ readonly schedule: BackupSchedule; readonly notes: readonly string[] }> {
  const view = request.view();
  const before = view.backups.schedules.get(plain.id);
  const isDefault =
    engine === 'auto' &&
    before === undefined &&
    plain.subject.type !== 'database' &&
    view.safeguards.has('restic-backups');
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
  if (obstacle === null) return { schedule, notes: [] };
  if (isDefault)
    return { schedule: plain, notes: [`This schedule writes archives instead of using restic. ${obstacle}`] };
  throw new PlatformError('invalid_params', `Cannot use restic. ${obstacle}`);
}

/** A new password for the same repository would leave its data key known to anyone who had the old one. */
function whyNewRepository(request: ApiRequest, before: BackupSchedule, after: BackupSchedule): string | null {
  const passphraseOf = ({ passphrase }: BackupSchedule): string | null =>
    passphrase === null ? null : request.api.localPeer.open('cluster', BACKUP_SECRETS.passphrase, passphrase);
  if (passphraseOf(before) !== passphraseOf(after)) return 'The passphrase has changed';
  return before.isEnded && failedCheck(request.view(), before) !== null ? 'The last check failed' : null;
}
