import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { WithCommit } from '../../../src/interfaces/variants.ts';
import { bundlesOfSlug } from '../../../src/ledger/releases/blobs-of-slug.ts';
import { archiveOf, ensureRepo } from './app-repo.ts';
import { loadHistory } from './bundles.ts';

/** Reads commits in a scratch repository, because a push holds the lock of the app's own until its release is live. */
export function commitReader(dir: string, blobs: Blobs, holders: () => readonly PeerId[]): WithCommit {
  const repo = join(dir, 'git', 'variant.git');
  const remove = (): Promise<void> => rm(repo, { recursive: true, force: true });
  return async ({ slug, signal }, use) => {
    const fetch = (id: BlobId): Promise<void> => blobs.fetch(id, holders(), signal);
    await remove();
    await using _ = { [Symbol.asyncDispose]: remove };
    await ensureRepo(repo);
    await loadHistory({ repo, blobs }, bundlesOfSlug(slug), fetch);
    return await use(() =>
      archiveOf(repo, slug.commit ?? '', { objects: join(repo, 'objects'), alternates: '' }),
    );
  };
}
