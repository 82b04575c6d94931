import { FULL_HINT, OFFICE_FULL_HINT } from '../../../src/data/backup-sites/quota.ts';
import { PlatformError } from '../../../src/errors.ts';
import { isOfficeTarget } from '../../../src/ledger/backups/backup-sites.ts';
import type { BackupTarget } from '../../../src/ledger/backups/backup-types.ts';

const MIB = 1024 ** 2;

export function mustFit(roomBytes: number | null, bytes: number, target: BackupTarget): void {
  if (roomBytes === null || roomBytes >= bytes) return;
  throw new PlatformError(
    'disk_full',
    `${target.type === 'site' ? `The backup site "${target.name}"` : 'The target'} has no space left: ${Math.floor(roomBytes / MIB)} MiB are available, and about ${Math.ceil(bytes / MIB)} MiB are needed`,
    {
      hint: isOfficeTarget(target)
        ? OFFICE_FULL_HINT
        : target.type === 'site'
          ? FULL_HINT
          : 'Free some space, or delete a backup that `kith backups` lists',
    },
  );
}
