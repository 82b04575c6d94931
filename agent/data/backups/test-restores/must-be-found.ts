import { PlatformError } from '../../../../src/errors.ts';
import { repositoryOfFile } from '../../../../src/ledger/backups/snapshots.ts';
import type { StoredBackup } from '../../../../src/ledger/backups/stored-backups.ts';
import { listMounted } from '../cluster/search-target.ts';
import type { BackupParts } from '../parts.ts';

/** The target answers, but would not show the backup to a host that lacks the ledger. */
export class BackupNotFound extends PlatformError {}

/** Looks for a backup in the listing of its target. Only its own host can list a directory. */
export async function mustBeFound(
  parts: BackupParts,
  { schedule: { target }, file }: StoredBackup,
): Promise<void> {
  if (file.name === null || target.type === 'peer') return;
  if (target.type === 'directory' && target.peer !== parts.localPeer.self) return;
  const { sizes } = await listMounted(parts, target).catch((cause: unknown) => {
    if (target.type === 'site' || !(cause instanceof PlatformError) || cause.code !== 'invalid_params')
      throw cause;
    throw new BackupNotFound(cause.code, `A new host could not find it. ${cause.message}`, {
      hint: cause.hint,
      cause,
    });
  });
  const missing = [file.name, repositoryOfFile(file)].find((name) => name !== null && !sizes.has(name));
  if (missing != null) throw new BackupNotFound('invalid_params', `The backup's file is missing: ${missing}`);
}
