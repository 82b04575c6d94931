import type { WantedSlot } from '../../src/dynos/placement/types.ts';
import type { BlobId } from '../../src/ids.ts';
import { NoRoom } from '../../src/lib/limits/no-room.ts';
import { filesKey } from '../../src/lib/names/files-key.ts';
import { UNTIL_STUCK, type KeptChore } from '../lib/chores/chore-types.ts';
import type { Chores } from '../lib/chores/chores.ts';

const AGAIN = { firstMs: 15_000, maxMs: 60_000 };

export type PrefetchParts = {
  readonly chores: Chores;
  /** Whether any host may still start the slot's files. */
  readonly isInUse?: (slot: WantedSlot) => boolean;
  /** Reports whether a stack waits for room on this host. */
  readonly onStackRoom?: (image: BlobId, isLacking: boolean) => void;
};

/** Prepares slugs for a takeover or a patch. No dyno waits for that yet, so it leaves the reserve, and waits for room. */
export class Prefetches {
  readonly #parts: PrefetchParts;
  readonly #prepare: (slot: WantedSlot) => Promise<void>;
  readonly #waiting = new Map<string, WantedSlot>();
  #retries: KeptChore | null = null;

  constructor(parts: PrefetchParts, prepare: (slot: WantedSlot) => Promise<void>) {
    this.#parts = parts;
    this.#prepare = prepare;
  }

  async run(slot: WantedSlot): Promise<void> {
    const { onStackRoom } = this.#parts;
    try {
      await this.#prepare(slot);
      this.#waiting.delete(filesKey(slot));
      if (slot.root !== undefined) onStackRoom?.(slot.root, false);
    } catch (error) {
      if (error instanceof NoRoom) {
        this.#waiting.set(filesKey(slot), slot);
        if (slot.root !== undefined && error.need.blob === slot.root) onStackRoom?.(slot.root, true);
        this.#retries ??= this.#keepTrying();
      } else this.#waiting.delete(filesKey(slot));
      throw error;
    } finally {
      this.#retries?.wake();
    }
  }

  #keepTrying(): KeptChore {
    const { chores, isInUse } = this.#parts;
    return chores.keepEach({
      name: 'prepare slugs once there is room',
      due: () => {
        for (const [key, slot] of this.#waiting) if (isInUse?.(slot) === false) this.#waiting.delete(key);
        return [...this.#waiting.values()];
      },
      workOf: (slot) => `prepare the files of ${slot.app} (${filesKey(slot)})`,
      retry: AGAIN,
      atOnce: 1,
      withinMs: UNTIL_STUCK,
      run: (slot) => this.run(slot),
    });
  }
}
