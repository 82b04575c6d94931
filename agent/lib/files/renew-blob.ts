import { utimes } from 'node:fs/promises';
import { resolves } from '../../../outside/resolves.ts';
import type { BlobId } from '../../../src/ids.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';

/**
 * Marks this peer's copy of a blob as new, so that garbage collection keeps it until an op can refer to it.
 * @returns false if the peer has no copy
 */
export async function renewBlob(blobs: Pick<Blobs, 'has' | 'path'>, id: BlobId): Promise<boolean> {
  if (!blobs.has(id)) return false;
  return await resolves(utimes(blobs.path(id), new Date(), new Date()));
}
