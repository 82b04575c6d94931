import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { z } from 'zod';
import type { ProofTask } from '../../../../src/data/backups/test-restores/next-proof.ts';
import { explain, messageOf, PlatformError } from '../../../../src/errors.ts';
import { scheduledCopy } from '../../../../src/ledger/backups/copies.ts';
import { keeperOfBackup, type StoredBackup } from '../../../../src/ledger/backups/stored-backups.ts';
import { DamagedBackup, WrongPassphrase } from '../../../../outside/age.ts';
import { readBackup } from '../backup-files.ts';
import { askBackupPeer } from '../backup-service.ts';
import { snapshotIn, VolumeAbsent } from '../copies/read-copy.ts';
import type { BackupParts } from '../parts.ts';
import { ResticDamage } from '../restic/run-restic.ts';
import { repositoryOfFile } from '../../../../src/ledger/backups/snapshots.ts';
import { isNoSpace } from '../../../lib/files/no-space.ts';
import { openFiles } from '../restic/open-files.ts';
import { BackupNotFound } from './must-be-found.ts';

/** After a restore has failed: says what is wrong with the backup itself. Null if the cause may lie elsewhere. */
export async function findDamage(
  parts: BackupParts,
  { backup, subject, volume }: ProofTask,
  error: unknown,
): Promise<string | null> {
  if (error instanceof WrongPassphrase) return error.message;
  if (error instanceof BackupNotFound) return explain(error);
  const keyFault = await findKeyFault(parts, backup).catch(() => null);
  if (keyFault !== null) return keyFault;
  if (subject.type === 'cluster') return refusalIn(error);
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

/** What a repeat of `cluster:restore` would meet again. Its errors wrap their causes. */
function refusalIn(error: unknown): string | null {
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    if (cause instanceof ResticDamage) return messageOf(error);
    if (!(cause instanceof PlatformError)) continue;
    if (cause.code === 'invalid_params' && !isNoSpace(cause.cause))
      return cause === error ? explain(error) : messageOf(error);
  }
  return null;
}

/** restic's words for a broken key differ by version. A key file is named by the SHA-256 of its content. */
async function findKeyFault(
  parts: BackupParts,
  { schedule: { target }, file }: StoredBackup,
): Promise<string | null> {
  const name = repositoryOfFile(file);
  if (name === null) return null;
  const files = openFiles(parts, { target, name, passphrase: null }, parts.closing);
  for (const key of await files.list('keys'))
    if (
      hash('sha256', await buffer(Readable.from((await files.read(`keys/${key.name}`, null)).chunks))) ===
      key.name
    )
      return (await files.size('config')) === null ? `The file ${name}/config is missing` : null;
  return `The key file in ${name}/keys is missing or damaged`;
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
