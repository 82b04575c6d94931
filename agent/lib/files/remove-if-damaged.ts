import { createHash } from 'node:crypto';
import { createReadStream, existsSync } from 'node:fs';
import type { BlobId } from '../../../src/ids.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';

/** Removes this peer's copy of a blob if it no longer matches its id, so that the next fetch gets a good one. */
export async function removeIfDamaged(
  blobs: Pick<Blobs, 'has' | 'path' | 'remove'>,
  id: BlobId,
): Promise<void> {
  if (!blobs.has(id)) return;
  const path = blobs.path(id);
  const sum = createHash('sha256');
  if (existsSync(path)) for await (const chunk of createReadStream(path)) sum.update(chunk as Buffer);
  if (sum.digest('hex') !== id) await blobs.remove(id);
}
