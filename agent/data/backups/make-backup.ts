import { createHash, randomBytes } from 'node:crypto';
import { mustFindApp } from '../../../src/api/app.ts';
import { backupLabel } from '../../../src/data/backups/backup-names.ts';
import { mustFindAddon } from '../../../src/api/addons/find-addon.ts';
import { mustFindVolume } from '../../../src/api/data/volume.ts';
import { allVolumes, isAmong } from '../../../src/data/backups/obstacles.ts';
import { joined, peek } from '../../../src/lib/collections/peek.ts';
import type { BlobId } from '../../../src/ids.ts';
import { isOfficeTarget } from '../../../src/ledger/backups/backup-sites.ts';
import type { BackupFile, BackupSchedule, BackupSubject } from '../../../src/ledger/backups/backup-types.ts';
import { snapshotBytes } from '../../../src/ledger/backups/snapshots.ts';
import type { View } from '../../../src/ledger/view.ts';
import { timeAfter } from '../../../src/data/backup-sites/newest-backup.ts';
import { sealStream } from '../../../outside/age.ts';
import { type PackOptions, packCluster, type TakenSnapshots } from './cluster-archive.ts';
import { type BackupParts, type Chunks, backupDeadline, openPassphrase } from './parts.ts';
import type { BackupStorage } from './storage.ts';
import { packedVolume, spool } from './temporary-blob.ts';
import type { BackupJob } from './running-backups.ts';

const EXTENSIONS = { cluster: 'tar', volume: 'tar.zst', database: 'dump' } as const;

/** A file, and the reasons why it is incomplete or missing. */
export type MadeBackup = { readonly file: BackupFile | null; readonly faults: readonly string[] };

/** Streams one backup into `storage`, or into this peer's blobs if that is null. */
export async function makeBackup(
  parts: BackupParts,
  { subject, target, passphrase, without: names }: BackupSchedule,
  storage: BackupStorage | null,
  job: BackupJob,
  taken: TakenSnapshots | null = null,
): Promise<MadeBackup> {
  const { localPeer } = parts;
  const faults: string[] = [];
  const startedAt = performance.now();
  const online: { volume: string; afterMs: number }[] = [];
  const without = allVolumes(localPeer.view())
    .filter((each) => isAmong(each, names))
    .map(({ volume }) => volume.id);
  // Ends a dump that the target never reads.
  using cleanup = new DisposableStack();
  const ended = new AbortController();
  if (subject.type === 'database') cleanup.defer(() => ended.abort());
  const deadline = AbortSignal.any([job.signal, backupDeadline(parts), ended.signal]);
  const state = await storage?.check();
  const lazy = contentOf(parts, subject, (gap) => faults.push(gap), {
    onOnline: (volume, at) => online.push({ volume, afterMs: Math.round(at - startedAt) }),
    without,
    taken,
    signal: deadline,
  });
  // A dump may wait for its server. Its name must have a time after that of its rows, which its first byte proves.
  const begun = subject.type === 'database' ? await peek(lazy, 1) : null;
  const plain = begun === null ? lazy : joined(begun.head, begun.tail);
  const content = passphrase === null ? plain : sealStream(plain, openPassphrase(parts, passphrase));
  const sum = createHash('sha256');
  let bytes = 0;
  async function* measured(): Chunks {
    for await (const chunk of content) {
      deadline.throwIfAborted();
      sum.update(chunk);
      bytes += chunk.length;
      job.report(bytes, null);
      yield chunk;
    }
  }
  const earliest = storage !== null && isOfficeTarget(target) ? timeAfter((await storage.names()).keys()) : 0;
  const name = fileName(localPeer.view(), subject, Math.max(Date.now(), earliest));
  await (storage === null ? spool(parts, measured(), 'disk') : storage.write(name, measured()));
  return {
    file: {
      name: storage === null ? null : name,
      sha256: sum.digest('hex') as BlobId,
      bytes: bytes + snapshotBytes(taken?.snapshots),
      ...(taken && { snapshots: taken.snapshots }),
      gaps: faults.length,
      ...(online.length > 0 && { online }),
      ...(without.length > 0 && { without }),
      ...(state?.isVersioned === true && { isVersioned: true }),
      ...(subject.type === 'cluster' && { hasStandIn: true }),
      passphrase,
    },
    faults,
  };
}

async function* contentOf(
  parts: BackupParts,
  subject: BackupSubject,
  onGap: (gap: string) => void,
  options: Required<PackOptions>,
): Chunks {
  const view = parts.localPeer.view();
  if (subject.type === 'cluster') yield* packCluster(parts, onGap, options);
  else if (subject.type === 'database') {
    yield* await parts.addons.dump(mustFindAddon(view, null, subject.addon), options.signal);
  } else {
    const { id } = mustFindVolume(mustFindApp(view, subject.app), subject.name);
    await using packed = await packedVolume(
      parts,
      { app: subject.app, volume: id },
      options.onOnline,
      options.signal,
    );
    yield* packed.read();
  }
}

/** Sorts by time. `parseArchiveName` reads it. */
function fileName(view: View, subject: BackupSubject, at: number): string {
  const time = new Date(at).toISOString().replaceAll(/[-:]|\.\d+/g, '');
  return `kith-${backupLabel(view, subject)}-${time}-${randomBytes(3).toString('hex')}.${EXTENSIONS[subject.type]}.age`;
}
