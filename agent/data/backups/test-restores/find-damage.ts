import { Readable } from 'node:stream';
import { z } from 'zod';
import type { ProofTask } from '../../../../src/data/backups/test-restores/next-proof.ts';
import { explain, PlatformError } from '../../../../src/errors.ts';
import { scheduledCopy } from '../../../../src/ledger/backups/copies.ts';
import { keeperOfBackup, type StoredBackup } from '../../../../src/ledger/backups/stored-backups.ts';
import { DamagedBackup, WrongPassphrase } from '../age.ts';
import { readBackup } from '../backup-files.ts';
import { askBackupPeer } from '../backup-service.ts';
import { snapshotIn, VolumeAbsent } from '../copies/read-copy.ts';
import type { BackupParts } from '../parts.ts';
import { ResticDamage } from '../restic/run-restic.ts';

/** After a restore has failed: says what is wrong with the backup itself. Null if the cause may lie elsewhere. */
export async function findDamage(
  parts: BackupParts,
  { backup, volume }: ProofTask,
  error: unknown,
): Promise<string | null> {
  if (error instanceof WrongPassphrase) return error.message;
  // A partial backup has already reported its gaps.
  if (error instanceof VolumeAbsent) return backup.run.error === null ? error.message : null;
  if (snapshotIn(scheduledCopy(backup), volume) !== undefined)
    return error instanceof ResticDamage ? error.message : null;
  if (error instanceof PlatformError && error.code === 'disk_full') return null;
  // A broken connection looks like a truncated file, so the host that has the file reads it again.
  const keeper = keeperOfBackup(backup) ?? parts.localPeer.self;
  if (keeper === parts.localPeer.self) return await inspectArchive(parts, backup);
  return await askBackupPeer(parts, keeper, { do: 'inspect', run: backup.run.id }, z.string().nullable());
}

/** Returns the damage, or null if the archive is intact. Rejects if its target is unreachable. */
export async function inspectArchive(parts: BackupParts, backup: StoredBackup): Promise<string | null> {
  try {
    await Readable.from(readBackup(parts, backup)).forEach(() => undefined, { signal: parts.closing });
    return null;
  } catch (error) {
    if (error instanceof DamagedBackup) return error.message;
    if (!(error instanceof PlatformError)) throw error;
    // A missing marker, which means a disk that is not mounted, fails in another system call.
    const { code, syscall } = (error.cause ?? {}) as NodeJS.ErrnoException;
    if (error.code === 'not_found' || (code === 'ENOENT' && syscall === 'open'))
      return "The backup's file is missing";
    if (code === 'EIO' && syscall === 'read') return explain(error);
    throw error;
  }
}
