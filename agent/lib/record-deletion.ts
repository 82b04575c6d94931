import { blobsInReach } from '../../src/hosts/blobs/reach.ts';
import type { BlobId } from '../../src/ids.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { Volumes } from '../../src/interfaces/volumes.ts';

type Parts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'when'>;
  readonly volumes: Pick<Volumes, 'dropEverywhere'>;
};

/**
 * Removes a deleted copy's blobs as soon as the view no longer needs them. A full disk can store the op only after that.
 * A power cut in between leaves a record without data, which can be deleted again.
 * @param written the command that deletes the record
 */
export async function recordDeletion(
  { localPeer, volumes }: Parts,
  written: Promise<unknown>,
  blobs: readonly BlobId[],
): Promise<void> {
  const unneeded = (): readonly BlobId[] => [...new Set(blobs).difference(blobsInReach(localPeer.view()))];
  const over = new AbortController();
  await Promise.race([
    written,
    localPeer.when(() => unneeded().length > 0, { withinMs: Infinity, signal: over.signal }),
  ]).finally(() => over.abort());
  await Promise.all([written, ...unneeded().map((blob) => volumes.dropEverywhere(blob))]);
}
