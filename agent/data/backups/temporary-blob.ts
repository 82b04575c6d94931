import { createReadStream } from 'node:fs';
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { BlobId, VolumeId } from '../../../src/ids.ts';
import type { Pacing } from '../../../src/interfaces/blobs.ts';
import type { VolumeRef } from '../../../src/interfaces/volumes.ts';
import type { BackupParts, Chunks } from './parts.ts';

/** Has an empty file for each packed volume that a backup is sending. */
const SENDING = 'sending';

/** A blob that is removed on disposal, unless the ledger refers to it. */
export type TemporaryBlob = AsyncDisposable & { readonly id: BlobId; readonly bytes: number; read(): Chunks };

/** Stores a whole stream, so that damage at its end shows before anything uses it. */
export async function spool(parts: BackupParts, chunks: Chunks, pacing?: Pacing): Promise<TemporaryBlob> {
  const { id, bytes } = await parts.blobs.write(Readable.from(chunks, { objectMode: false }), pacing);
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
  const folder = join(parts.dir.path, SENDING);
  // Without the note, garbage collection removes a leftover after a day.
  await mkdir(folder, { recursive: true })
    .then(() => writeFile(join(folder, archive), ''))
    .catch(() => undefined);
  return { ...temporary(parts, archive, bytes), [Symbol.asyncDispose]: () => dropPacked(parts, archive) };
}

/** Removes the packed volumes of backups that were killed. Call it before the first backup. */
export async function dropLeftovers(parts: BackupParts): Promise<void> {
  for (const id of await readdir(join(parts.dir.path, SENDING)).catch(() => []))
    await dropPacked(parts, id as BlobId);
}

async function dropPacked({ volumes, dir }: BackupParts, id: BlobId): Promise<void> {
  await volumes.drop(id);
  await rm(join(dir.path, SENDING, id), { force: true });
}

/** Opens the file only when it is first read. */
export async function* readBlob({ blobs }: BackupParts, id: BlobId): Chunks {
  yield* createReadStream(blobs.path(id));
}

function temporary(parts: BackupParts, id: BlobId, bytes: number): TemporaryBlob {
  return { id, bytes, read: () => readBlob(parts, id), [Symbol.asyncDispose]: () => parts.volumes.drop(id) };
}
