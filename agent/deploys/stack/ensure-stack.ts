import { messageOf } from '../../../src/errors.ts';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import { NoRoom } from '../../../src/lib/limits/no-room.ts';
import type { EngineImage, StackEngine } from '../../lib/docker/stack-engine.ts';

/** Where a stack image comes from when the Engine has none. */
export type StackSource =
  | { readonly from: 'registry' }
  | {
      readonly from: 'cluster';
      /** The ledger's stack for this architecture, or null if none is set. */
      readonly blob: BlobId | null;
      readonly blobs: Pick<Blobs, 'has' | 'path' | 'fetch'>;
      /** Live peers that hold a blob. */
      readonly holders: (blob: BlobId) => readonly PeerId[];
      /** Whether the host can do without the image. It always can if it has an older one. */
      readonly isChore?: boolean;
    };

/**
 * Ensures that the Engine has the stack image, importing the cluster's blob or pulling from a registry if needed.
 * @returns `ready`, or the reason for failure as a lowercase clause. An older image then stays in use.
 * Rejects only if `signal` aborts, or with `NoRoom`.
 */
export async function ensureStack(
  engine: Pick<StackEngine, 'image' | 'import' | 'pull'>,
  image: string,
  source: StackSource,
  signal: AbortSignal,
  onStep?: (step: string, isFirst: boolean) => void,
): Promise<'ready' | (string & {})> {
  let found: EngineImage | null = null;
  try {
    found = await engine.image(image);
    if (source.from === 'registry') {
      if (found === null) await engine.pull(image, signal);
      return 'ready';
    }
    const { blob, blobs, holders } = source;
    // A manually added image is used until the cluster sets a stack.
    if (blob === null) return found === null ? `the stack image "${image}" is not on this host` : 'ready';
    if (found?.blob === blob) return 'ready';
    const isFirst = found === null;
    const isChore = !isFirst || source.isChore === true;
    if (!blobs.has(blob)) {
      const from = holders(blob);
      if (from.length === 0) return 'no live host has the stack';
      onStep?.('copying it from other hosts', isFirst);
      await blobs.fetch(blob, from, signal, 'none', isChore);
    }
    await engine.import(image, blob, blobs.path(blob), signal, {
      isChore,
      onProgress: (percent) => onStep?.(`unpacking it, ${percent}%`, isFirst),
    });
    return 'ready';
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof NoRoom) throw error;
    const reason = messageOf(error);
    return `the stack image "${image}" could not be ${found === null ? 'installed' : 'replaced'}: ${reason}`;
  }
}
