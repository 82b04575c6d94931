import { randomInt } from 'node:crypto';
import type { Logger } from 'pino';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import { pause } from '../../lib/waiting/pause.ts';
import type { BlobStore } from './blob-store.ts';
import type { Problem } from '../../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../../src/monitoring/problems/problem.ts';
import { UNTIL_STUCK } from '../../lib/chores/chore-types.ts';
import type { Chores } from '../../lib/chores/chores.ts';

/** A tenth of what an SD card reads, and more than a terabyte in a week. */
const BYTES_PER_MS = 2_000;
const FIRST_PASS_MS = 10 * 60_000;
const REST_MS = 7 * 24 * 3_600_000;

export type ScrubParts = {
  readonly blobs: BlobStore;
  readonly holders: (blob: BlobId) => readonly PeerId[];
  readonly chores: Chores;
  readonly log: Logger;
};

/** Reads all blobs slowly, because a backup or an old slug is otherwise first read when it is needed. */
export function scrubBlobs(parts: ScrubParts): void {
  parts.chores.keep({
    name: 'verify blobs',
    firstMs: FIRST_PASS_MS,
    everyMs: REST_MS,
    withinMs: UNTIL_STUCK,
    run: (signal) => verifyAll(parts, signal),
  });
}

async function verifyAll({ blobs, holders, log }: ScrubParts, signal: AbortSignal): Promise<void> {
  const pace = async (bytes: number): Promise<void> => {
    await pause(bytes / BYTES_PER_MS, signal);
    signal.throwIfAborted();
  };
  const ids = blobs.list();
  // A host that restarts often still reaches every blob, without saving its position.
  const first = randomInt(ids.length + 1);
  for (const id of [...ids.slice(first), ...ids.slice(0, first)]) {
    try {
      await blobs.verify(id, pace);
      if (blobs.damaged.has(id)) await blobs.fetch(id, holders(id), undefined, 'all');
    } catch (err) {
      signal.throwIfAborted();
      // Damage has its own report, and `mendBlobs` tries again.
      log.warn({ blob: id, err }, 'failed to verify blob');
    }
  }
}

/** Fetches damaged blobs again, and removes those that are no longer needed. */
export async function mendBlobs(
  { blobs, holders }: Pick<ScrubParts, 'blobs' | 'holders'>,
  isNeeded: (blob: BlobId) => boolean,
): Promise<void> {
  for (const id of blobs.damaged)
    await (isNeeded(id) ? blobs.fetch(id, holders(id), undefined, 'all') : blobs.remove(id));
}

export function damagedBlobs(blobs: BlobStore, host: string): readonly Problem[] {
  const [first] = blobs.damaged;
  if (first === undefined) return [];
  return [problem('blob_damaged', { host, path: blobs.path(first), more: blobs.damaged.size - 1 })];
}
