import { createHash } from 'node:crypto';
import { PassThrough, Readable } from 'node:stream';
import { finished, pipeline } from 'node:stream/promises';
import { PlatformError } from '../../../../src/errors.ts';
import type { BlobId, PeerId, VolumeId } from '../../../../src/ids.ts';
import type { DataSource } from '../../../../src/interfaces/backups.ts';
import { snapshotsOf } from '../../../../src/ledger/backups/snapshots.ts';
import type { StoredBackup } from '../../../../src/ledger/backups/stored-backups.ts';
import { compressed, packedFolder } from '../../lib/volume-tar.ts';
import { damagedBackup } from '../../../../outside/age.ts';
import { readUnsealed } from '../backup-files.ts';
import { mustNotBeRemoved, readFromPeer } from '../backup-service.ts';
import { volumeEntry } from '../cluster-archive.ts';
import { type BackupParts, type Chunks, backupDeadline, isPeerAlive, presentOf } from '../parts.ts';
import { restoreSnapshot } from '../restic/restore-snapshot.ts';
import { isTarSnapshot, readTarSnapshot } from '../restic/tar-snapshot.ts';
import { unpackEntries } from '../../lib/tar-entries.ts';
import { readBlob } from '../temporary-blob.ts';
import { copiesOf, isSaved } from '../../../../src/ledger/backups/copies.ts';

/** A backup of the cluster lacks the volume. */
export class VolumeAbsent extends PlatformError {}

/**
 * Reads any copy as an unsealed archive or dump. The stream fails at its end if the copy is damaged.
 * @param volume the volume to take out of a backup of the cluster
 */
export function readCopy(parts: BackupParts, source: DataSource, volume: VolumeId | null): Chunks {
  if ('blob' in source) return readAnyBlob(parts, source.blob, source.peer);
  if (source.kind !== 'scheduled')
    return readMirror(parts, source.volume, source.peer ?? parts.localPeer.self);
  const snapshot = snapshotIn(source, volume);
  if (snapshot !== undefined) return packedSnapshot(parts, snapshot);
  const content = readUnsealed(parts, source.stored);
  return source.subject.type === 'cluster' && volume !== null ? volumeIn(content, volume) : content;
}

/** The restic snapshot that has a copy's files, if any. */
export function snapshotIn(source: DataSource, volume: VolumeId | null): StoredBackup | undefined {
  if (source.kind !== 'scheduled') return undefined;
  if (source.stored.file.restic !== undefined) return source.stored;
  return volume === null ? undefined : snapshotsOf(source.stored, volume)[0];
}

export function findSource(parts: BackupParts, id: string): DataSource | undefined {
  const copy = copiesOf(parts.localPeer.view(), null, presentOf(parts)).find((each) => each.id === id);
  if (copy === undefined || isSaved(copy)) return copy;
  return copy.kind === 'live' ? { ...copy, kind: 'live' } : undefined;
}

/** One instant of this peer's mirror, as `.tar.zst`. */
export function packedMirror(parts: BackupParts, volume: VolumeId): Readable {
  const out = new PassThrough();
  parts.mirrorEngine
    .holdStill(volume, (folder, taken) =>
      pipeline(Readable.from(packedFolder(folder), { objectMode: false }), out, {
        signal: AbortSignal.any([taken, backupDeadline(parts)]),
      }),
    )
    .catch((error: unknown) => out.destroy(error as Error));
  return out;
}

async function* readMirror(parts: BackupParts, volume: VolumeId, holder: PeerId): Chunks {
  if (holder === parts.localPeer.self) yield* packedMirror(parts, volume);
  else yield* await readFromPeer(parts, holder, { do: 'readMirror', volume });
}

async function* packedSnapshot(parts: BackupParts, backup: StoredBackup): Chunks {
  if (isTarSnapshot(backup)) {
    yield* compressed(readTarSnapshot(parts, backup));
    return;
  }
  await using folder = await parts.volumes.restores.scratch();
  await restoreSnapshot(parts, backup, { into: folder.path, path: null });
  yield* packedFolder(folder.path);
}

async function* volumeIn(cluster: Chunks, volume: VolumeId): Chunks {
  for await (const { name, chunks } of unpackEntries(cluster)) {
    // The seal has authenticated these bytes, so the rest of the archive is not needed.
    if (name === volumeEntry(volume)) return yield* chunks;
    await finished(Readable.from(chunks).resume());
  }
  throw new VolumeAbsent('not_found', 'The backup does not contain that volume', {
    hint: 'Choose another from `kith backups`',
  });
}

/** A blob that had to be fetched is removed afterwards. */
async function* readAnyBlob(parts: BackupParts, id: BlobId, keeper: PeerId | null): Chunks {
  const { blobs, localPeer } = parts;
  const isPassing = !blobs.has(id);
  if (isPassing) {
    const from = [...new Set([...parts.holders(id), keeper ?? localPeer.self])].filter(
      (peer) => peer !== localPeer.self && isPeerAlive(parts, peer),
    );
    if (from.length === 0 && keeper !== null) mustNotBeRemoved(parts, keeper);
    if (from.length === 0)
      throw new PlatformError('unavailable', 'Cannot read that backup: no reachable host has it', {
        hint: 'See `kith backups` and `kith peers`',
      });
    await blobs.fetch(id, from, backupDeadline(parts));
  }
  try {
    const sum = createHash('sha256');
    for await (const chunk of readBlob(parts, id)) {
      sum.update(chunk);
      yield chunk;
    }
    if (sum.digest('hex') !== id) throw damagedBackup();
  } finally {
    if (isPassing) await blobs.remove(id);
  }
}
