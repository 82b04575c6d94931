import { createReadStream } from 'node:fs';
import { Readable } from 'node:stream';
import type { BlobId, VolumeId } from '../../src/ids.ts';
import type { VolumeRef } from '../../src/interfaces/volumes.ts';
import type { BackupParts, Chunks } from './parts.ts';

/** A blob that is removed on disposal, unless the ledger refers to it. */
export type TemporaryBlob = AsyncDisposable & { readonly id: BlobId; readonly bytes: number; read(): Chunks };

/** Stores a whole stream, so that damage at its end shows before anything uses it. */
export async function spool(parts: BackupParts, chunks: Chunks): Promise<TemporaryBlob> {
  const { id, bytes } = await parts.blobs.write(Readable.from(chunks, { objectMode: false }));
  return temporary(parts, id, bytes);
}

/** Receives the moment, by `performance.now()`, whose state the archive of a running server has. */
export type OnOnline = (volume: VolumeId, at: number) => void;

export async function packedVolume(
  parts: BackupParts,
  ref: VolumeRef,
  onOnline?: OnOnline,
  signal?: AbortSignal,
): Promise<TemporaryBlob> {
  const askedAt = performance.now();
  const { archive, bytes, onlineMs } = await parts.volumes.backup(ref, signal);
  if (onlineMs !== undefined) onOnline?.(ref.volume, askedAt + onlineMs);
  return temporary(parts, archive, bytes);
}

/** Opens the file only when it is first read. */
export async function* readBlob({ blobs }: BackupParts, id: BlobId): Chunks {
  yield* createReadStream(blobs.path(id));
}

function temporary(parts: BackupParts, id: BlobId, bytes: number): TemporaryBlob {
  return { id, bytes, read: () => readBlob(parts, id), [Symbol.asyncDispose]: () => parts.volumes.drop(id) };
}
