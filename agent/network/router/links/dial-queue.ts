import type { DialFailure } from './dial-way.ts';

type Done<Link> = (result: Link | DialFailure) => void;
/** Starts a dial. Returns a function that cancels it without calling `done`. */
type Dial<Link> = (done: Done<Link>) => () => void;
type Entry<Link> = { readonly dial: Dial<Link>; readonly done: Done<Link>; cancel?: () => void };

/**
 * Limits the concurrent dials to one peer. A thousand TLS handshakes at once, as when WebSocket clients reconnect, would
 * all time out together and make a healthy peer look unreachable. The limits on requests bound the queue.
 */
export class DialQueue<Link extends object> {
  readonly #max: number;
  readonly #waiting = new Set<Entry<Link>>();
  readonly #running = new Set<Entry<Link>>();

  constructor(max: number) {
    this.#max = max;
  }

  /** @returns a function that cancels without calling `done` */
  add(dial: Dial<Link>, done: Done<Link>): () => void {
    const entry: Entry<Link> = { dial, done };
    this.#waiting.add(entry);
    this.#startNext();
    return () => {
      this.#waiting.delete(entry);
      if (!this.#running.delete(entry)) return;
      entry.cancel?.();
      this.#startNext();
    };
  }

  #startNext(): void {
    const [entry] = this.#waiting;
    if (entry === undefined || this.#running.size >= this.#max) return;
    this.#waiting.delete(entry);
    this.#running.add(entry);
    entry.cancel = entry.dial((result) => this.#settle(entry, result));
  }

  #settle(entry: Entry<Link>, result: Link | DialFailure): void {
    this.#running.delete(entry);
    // Waiting dials share a failure, so that each does not wait for a dead peer in turn.
    const failed = typeof result === 'string' ? [...this.#waiting] : [];
    for (const other of failed) if (this.#waiting.delete(other)) other.done(result);
    entry.done(result);
    this.#startNext();
  }
}
