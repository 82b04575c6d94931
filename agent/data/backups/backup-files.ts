import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { Readable } from 'node:stream';
import { repositoryOfFile } from '../../../src/ledger/backups/snapshots.ts';
import { type StoredBackup, keeperOfBackup } from '../../../src/ledger/backups/stored-backups.ts';
import { allSnapshots } from '../../../src/ledger/backups/snapshots.ts';
import { explain, PlatformError, messageOf } from '../../../src/errors.ts';
import type { BackupTarget } from '../../../src/ledger/backups/backup-types.ts';
import { anyReply } from '../../lib/peer-service/service.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { unsealStream, damagedBackup } from '../../../outside/age.ts';
import { askBackupPeer, OPEN_MS, readFromPeer } from './backup-service.ts';
import { type BackupParts, type Chunks, backupDeadline, mustBeWritable, openPassphrase } from './parts.ts';
import type { BackupStorage } from './storage.ts';
import { readBlob } from './temporary-blob.ts';
import { openStorage } from './open-storage.ts';
import { openFiles } from './restic/open-files.ts';
import { freeSpace } from './restic/upkeep.ts';
import { findBackupSite } from '../../../src/ledger/backups/backup-sites.ts';
import { locationOfRun } from '../../../src/ledger/backups/describe-backup.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { recordDeletion } from '../../lib/record-deletion.ts';
import { isNoSpace } from '../../lib/files/no-space.ts';
import { awaitingRun } from '../../../src/ledger/volumes/awaited-volumes.ts';

/** A longer prune goes on without its client. */
const PRUNE_MS = 15_000;

/** The place for archives. Null for a peer, which keeps them as blobs. Call it on the target's host. */
export function storageOf(
  parts: BackupParts,
  target: BackupTarget,
  signal = parts.closing,
): BackupStorage | null {
  if (target.type === 'peer') return null;
  return openStorage(
    parts,
    target,
    target.type === 's3' ? AbortSignal.any([signal, backupDeadline(parts)]) : signal,
  );
}

/** Reads a backup from any location. Fails at the end if its checksum differs from the ledger's. */
export async function* readBackup(parts: BackupParts, backup: StoredBackup): Chunks {
  const sum = createHash('sha256');
  // A backup site is not trusted, and could send bytes until the reader's disk is full.
  let bytesLeft = backup.schedule.target.type === 'site' ? backup.file.bytes : Infinity;
  try {
    for await (const chunk of await openBackup(parts, backup)) {
      bytesLeft -= chunk.length;
      if (bytesLeft < 0) throw damagedBackup();
      sum.update(chunk);
      yield chunk;
    }
  } catch (cause) {
    throw readFailure(cause);
  }
  if (backup.file.isFound !== true && sum.digest('hex') !== backup.file.sha256) throw damagedBackup();
}

function readFailure(cause: unknown): PlatformError {
  if (cause instanceof PlatformError) return cause;
  return new PlatformError('unavailable', `Cannot read the backup: ${explain(cause)}`, {
    hint: 'Check that its file is still where `kith backups` shows it',
    cause,
  });
}

/** For another host. Waits for the first byte, because a later failure reaches that host without its cause. */
export async function serveBackup(parts: BackupParts, backup: StoredBackup): Promise<Readable> {
  const out = Readable.from(await openBackup(parts, backup), { objectMode: false }).on(
    'error',
    () => undefined,
  );
  await Promise.race([once(out, 'readable'), pause(OPEN_MS / 2, parts.closing)]).catch((cause: unknown) => {
    throw readFailure(cause);
  });
  return out;
}

export function readUnsealed(parts: BackupParts, backup: StoredBackup): Chunks {
  const { passphrase } = backup.file;
  const stored = readBackup(parts, backup);
  if (passphrase === null) return stored;
  return unsealStream(stored, openPassphrase(parts, passphrase));
}

async function openBackup(parts: BackupParts, backup: StoredBackup): Promise<Chunks> {
  const { schedule, run, file } = backup;
  const keeper = keeperOfBackup(backup);
  if (keeper !== null && keeper !== parts.localPeer.self)
    return readFromPeer(parts, keeper, { do: 'read', run: run.id });
  const storage = storageOf(parts, schedule.target);
  return storage === null || file.name === null ? readBlob(parts, file.sha256) : storage.read(file.name);
}

/** Deletes the file before its record, so that a failed deletion is repeated. */
export async function destroyBackup(
  parts: BackupParts,
  backup: StoredBackup,
  { isPrunedLater = false } = {},
): Promise<void> {
  mustBeWritable(parts, backup.schedule.target);
  const awaiting = awaitingRun(parts.localPeer.view(), backup.run.id);
  if (awaiting !== undefined)
    throw new PlatformError(
      'conflict',
      `Cannot delete the backup: the volume "${awaiting.volume.name}" of "${awaiting.app.name}" is still being restored from it`,
      {
        hint: 'Try again when the restore has ended',
      },
    );
  const location = locationOfRun(backup.schedule, backup.run);
  // A removed site keeps its files, so only the record goes.
  if (location.type !== 'site' || findBackupSite(parts.localPeer.view(), location.name) !== undefined) {
    await removeBackupFile(parts, backup);
    await removeSnapshots(parts, backup);
  }
  const { schedule, run, file } = backup;
  const written = parts.localPeer.command({ type: 'backup.forget', run: run.id }, BY_KITH);
  const recorded = file.name === null ? recordDeletion(parts, written, [file.sha256]) : written;
  const name = repositoryOfFile(file);
  if (name === null || isPrunedLater) return void (await recorded);
  // On a full disk, the op may need the room that the prune makes.
  const freed = freeSpace(parts, { target: schedule.target, name, passphrase: file.passphrase }, recorded);
  const [failure] = await Promise.all([Promise.race([freed, pause(PRUNE_MS, parts.closing)]), recorded]);
  if (isNoSpace(failure) || (failure instanceof PlatformError && failure.code === 'disk_full'))
    throw new PlatformError(
      'disk_full',
      `The backup is deleted, but restic lacks the room to free its space: ${messageOf(failure)}`,
      {
        hint: 'Free a few MiB on that disk. The next backup or deletion then frees the rest',
      },
    );
}

export async function removeBackupFile(parts: BackupParts, backup: StoredBackup): Promise<void> {
  const { localPeer } = parts;
  const { schedule, run, file } = backup;
  const keeper = keeperOfBackup(backup) ?? localPeer.self;
  if (file.name === null || localPeer.view().members.get(keeper)?.state === 'removed') return;
  const repository = { target: schedule.target, name: file.name, passphrase: file.passphrase };
  if (file.restic !== undefined)
    await openFiles(parts, repository, parts.closing).remove(`snapshots/${file.sha256}`);
  else if (keeper === localPeer.self) await storageOf(parts, schedule.target)?.remove(file.name);
  else await askBackupPeer(parts, keeper, { do: 'remove', run: run.id }, anyReply);
}

async function removeSnapshots(
  parts: BackupParts,
  { schedule: { target }, file: { snapshots, passphrase } }: StoredBackup,
): Promise<void> {
  const isLost = 'peer' in target && parts.localPeer.view().members.get(target.peer)?.state === 'removed';
  if (snapshots === undefined || isLost) return;
  const files = openFiles(parts, { target, name: snapshots.repository, passphrase }, parts.closing);
  for (const { id } of allSnapshots(snapshots)) await files.remove(`snapshots/${id}`);
}
