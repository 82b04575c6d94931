import { serverVolume } from '../../../src/lib/databases/servers.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { VolumeRecovery } from '../../../src/interfaces/backups.ts';
import type { ApiRequest } from '../api.ts';

/** Recovers a volume. For a PostgreSQL server, also names its history, which is usually newer than any backup. */
export async function recoverWithHint(
  request: ApiRequest,
  recovery: VolumeRecovery,
): Promise<readonly string[]> {
  const { backups, histories } = request.api;
  const before = serverVolume(request.app());
  if (before?.id !== recovery.volume || !request.view().histories.has(recovery.app))
    return backups.recover(recovery);
  const { spans } = await histories.survey(recovery.app, 0);
  if (spans.length === 0) return backups.recover(recovery);
  const end = new Date(Math.max(...spans.map(({ to }) => to))).toISOString();
  const hint = `The rollback history has each database as of ${end}. To load that into a database with older data, once the server runs: \`kith pg:rollback --to ${end} --in-place --app APP\``;
  const notes = await backups.recover(recovery).catch((error: unknown) => {
    if (!(error instanceof PlatformError) || error.resource !== 'backup') throw error;
    throw PlatformError.fromRecord({ ...error.toRecord(), hint: [error.hint ?? [], hint].flat().join('. ') });
  });
  const copy = request.view().apps.get(recovery.app)?.volumes.get(before.id)?.place.copy;
  const isFromBackup =
    before.recovery !== undefined || ![before.place.copy, before.roles?.follower?.copy].includes(copy);
  return isFromBackup ? [...notes, hint] : notes;
}
