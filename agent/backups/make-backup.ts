import { createHash, randomBytes } from 'node:crypto';
import { mustFindApp } from '../../src/api/app.ts';
import { backupSubjectText } from '../../src/ledger/backups/describe-backup.ts';
import { mustFindAddon } from '../../src/api/find-addon.ts';
import { mustFindVolume } from '../../src/api/volume.ts';
import type { BlobId } from '../../src/ids.ts';
import { BACKUP_SECRETS } from '../../src/interfaces/backups.ts';
import type { BackupFile, BackupSchedule, BackupSubject } from '../../src/ledger/backups/backup-types.ts';
import type { View } from '../../src/ledger/view.ts';
import { sealStream } from './age.ts';
import { packCluster } from './cluster-archive.ts';
import { type BackupParts, type Chunks, backupDeadline } from './parts.ts';
import type { BackupStorage } from './storage.ts';
import { packedVolume, spool, type OnOnline } from './temporary-blob.ts';

const EXTENSIONS = { cluster: 'tar', volume: 'tar.zst', database: 'dump' } as const;

/** A file, and the reasons why it is incomplete or missing. */
export type MadeBackup = { readonly file: BackupFile | null; readonly faults: readonly string[] };

/** Streams one backup into `storage`, or into this peer's blobs if that is null. */
export async function makeBackup(
  parts: BackupParts,
  { subject, passphrase }: BackupSchedule,
  storage: BackupStorage | null,
): Promise<MadeBackup> {
  const { localPeer } = parts;
  const faults: string[] = [];
  const startedAt = performance.now();
  const online: { volume: string; afterMs: number }[] = [];
  const plain = contentOf(
    parts,
    subject,
    (gap) => faults.push(gap),
    (volume, at) => online.push({ volume, afterMs: Math.round(at - startedAt) }),
  );
  const content =
    passphrase === null
      ? plain
      : sealStream(plain, localPeer.open('cluster', BACKUP_SECRETS.passphrase, passphrase));
  const deadline = backupDeadline(parts);
  const sum = createHash('sha256');
  let bytes = 0;
  async function* measured(): Chunks {
    for await (const chunk of content) {
      deadline.throwIfAborted();
      sum.update(chunk);
      bytes += chunk.length;
      yield chunk;
    }
  }
  const name = fileName(localPeer.view(), subject);
  await (storage === null ? spool(parts, measured()) : storage.write(name, measured()));
  return {
    file: {
      name: storage === null ? null : name,
      sha256: sum.digest('hex') as BlobId,
      bytes,
      gaps: faults.length,
      ...(online.length > 0 && { online }),
      passphrase,
    },
    faults,
  };
}

async function* contentOf(
  parts: BackupParts,
  subject: BackupSubject,
  onGap: (gap: string) => void,
  onOnline: OnOnline,
): Chunks {
  const view = parts.localPeer.view();
  if (subject.type === 'cluster') yield* packCluster(parts, onGap, onOnline);
  else if (subject.type === 'database') {
    yield* await parts.addons.dump(mustFindAddon(view, null, subject.addon), backupDeadline(parts));
  } else {
    const { id } = mustFindVolume(mustFindApp(view, subject.app), subject.name);
    await using packed = await packedVolume(parts, { app: subject.app, volume: id }, onOnline);
    yield* packed.read();
  }
}

/** Sorts by time, and has no characters that SMB shares or FAT reject. */
function fileName(view: View, subject: BackupSubject): string {
  const what = subject.type === 'cluster' ? `cluster ${view.clusterName}` : backupSubjectText(view, subject);
  const time = new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '');
  const label = what.replaceAll(/\W+/g, '-').slice(0, 120);
  return `kith-${label}-${time}-${randomBytes(3).toString('hex')}.${EXTENSIONS[subject.type]}.age`;
}
