import type { LogItem } from '../../../src/interfaces/logs.ts';

type Offer = { readonly items: readonly LogItem[]; readonly onTaken: () => void };

/** Hands lines to one reader. Producers wait for it, so a slow reader's lines stay on the peers that logged them. */
export class WatchQueue {
  readonly #offers: Offer[] = [];
  #isClosed = false;
  #wake: (() => void) | null = null;

  /** Resolves when the reader has taken the items or the queue is closed. */
  async put(items: readonly LogItem[]): Promise<void> {
    if (items.length === 0 || this.#isClosed) return;
    await new Promise<void>((resolve) => {
      this.#offers.push({ items, onTaken: resolve });
      this.#wake?.();
    });
  }

  /** Waits for the next items; null once closed. */
  async take(): Promise<readonly LogItem[] | null> {
    if (this.#offers.length === 0 && !this.#isClosed) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    const offer = this.#offers.shift();
    offer?.onTaken();
    return offer?.items ?? null;
  }

  close(): void {
    this.#isClosed = true;
    for (const { onTaken } of this.#offers.splice(0)) onTaken();
    this.#wake?.();
  }
}
