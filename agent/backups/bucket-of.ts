import { BACKUP_SECRETS } from '../../src/interfaces/backups.ts';
import type { BackupTarget } from '../../src/ledger/backups/backup-types.ts';
import type { BackupParts } from './parts.ts';
import type { Bucket } from './s3-request.ts';

export function bucketOf(
  { localPeer, restoring }: BackupParts,
  target: Extract<BackupTarget, { type: 's3' }>,
  signal: AbortSignal,
): Bucket {
  const secret = localPeer.open('cluster', BACKUP_SECRETS.s3, target.secret);
  return {
    ...target,
    secret,
    rules: {
      allowed: [...localPeer.view().allowedNetworks, ...(restoring?.allowedNetworks ?? [])],
      trustsProxy: true,
    },
    signal,
  };
}
