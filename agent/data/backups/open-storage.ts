import { join } from 'node:path';
import { BACKUP_SECRETS } from '../../../src/interfaces/backups.ts';
import type { BackupTarget } from '../../../src/ledger/backups/backup-types.ts';
import { FLOOR_MIB, lacksDataDirectory } from '../../../src/lib/limits/disk-need.ts';
import { DirectoryStorage, roomIn } from './directory-storage.ts';
import type { BackupParts } from './parts.ts';
import type { Bucket } from './s3-request.ts';
import { S3Storage } from './s3-storage.ts';
import { SiteClient } from './sites/site-client.ts';
import type { BackupStorage } from './storage.ts';
import { DIRECT_CALLS } from './folder-helper/file-calls.ts';
import { isSpared } from '../../../src/ledger/backups/spared-targets.ts';
import { PlatformError } from '../../../src/errors.ts';

/** Call it on the target's host, if the target has one. */
export function openStorage(
  parts: BackupParts,
  target: BackupTarget,
  signal: AbortSignal = parts.closing,
): BackupStorage {
  const { dir, localPeer } = parts;
  if (target.type === 'site') return new SiteClient(parts, target.name, signal);
  if (target.type === 'peer')
    return new DirectoryStorage(join(dir.path, 'backups'), {
      calls: DIRECT_CALLS,
      mustAccept: () => mustHaveDataDirectory(parts),
      room: () => roomIn(DIRECT_CALLS, dir.path, FLOOR_MIB),
    });
  if (target.type === 'directory')
    return new DirectoryStorage(target.path, {
      peer: localPeer.self,
      isSpared: () => isSpared(localPeer.view(), target),
    });
  return new S3Storage(bucketOf(parts, target, signal));
}

function mustHaveDataDirectory({ localPeer, name }: BackupParts): void {
  if (!lacksDataDirectory(localPeer.peers().find(({ peer }) => peer === localPeer.self)?.facts?.disk)) return;
  throw new PlatformError('conflict', `The data directory of "${name}" is missing`, {
    hint: 'See `kith doctor`',
  });
}

export function bucketOf(
  { localPeer, restoring }: BackupParts,
  target: Extract<BackupTarget, { type: 's3' }>,
  signal: AbortSignal,
): Bucket {
  const secret = localPeer.open('cluster', BACKUP_SECRETS.s3, target.secret);
  const allowed = [...localPeer.view().allowedNetworks, ...(restoring?.allowedNetworks ?? [])];
  return { ...target, secret, rules: { allowed, trustsProxy: true }, signal };
}
