import type { BlobId } from '../../../src/ids.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import { matchesId } from './blob-hash.ts';

/** Removes this peer's copy of a blob if it no longer matches its id, so that the next fetch gets a good one. */
export async function removeIfDamaged(
  blobs: Pick<Blobs, 'has' | 'path' | 'remove'>,
  id: BlobId,
): Promise<void> {
  if (blobs.has(id) && !(await matchesId({ id, path: blobs.path(id) }))) await blobs.remove(id);
}
