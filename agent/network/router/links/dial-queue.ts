import { nextToDial, type DialLimits } from '../../../../src/network/routing/dial-turns.ts';
import type { DialFailure } from './dial-way.ts';

type Done<Link> = (result: Link | DialFailure) => void;
/** Starts a dial. Returns a function that cancels it without calling `done`. */
type Dial<Link> = (done: Done<Link>) => () => void;
type Entry<Link> = { readonly dial: Dial<Link>; readonly done: Done<Link>; cancel?: () => void };
type Share<Link> = { readonly owner: string; readonly waiting: Set<Entry<Link>>; running: number };

/**
 * Limits the concurrent dials to one peer. A thousand TLS handshakes at once, as when WebSocket clients reconnect, would
 * all time out together and make a healthy peer look unreachable. The limits on requests bound the queue.
 */
export class DialQueue<Link extends object> {
  readonly #limits: () => DialLimits;
  /** By owner, in the order of their last turns. */
  readonly #shares = new Map<string, Share<Link>>();
  readonly #running = new Set<Entry<Link>>();

  constructor(limits: () => DialLimits) {
    this.#limits = limits;
  }

  /**
   * @param owner the app or database that needs the link
   * @returns a function that cancels without calling `done`
   */
  add(owner: string, dial: Dial<Link>, done: Done<Link>): () => void {
    const entry: Entry<Link> = { dial, done };
    const share = this.#shares.get(owner) ?? { owner, waiting: new Set(), running: 0 };
    this.#shares.set(owner, share);
    share.waiting.add(entry);
    this.#startNext();
    return () => {
      if (!this.#remove(share, entry)) return;
      entry.cancel?.();
      this.#startNext();
    };
  }

  #startNext(): void {
    const share = nextToDial(this.#shares.values(), this.#limits());
    const [entry] = share?.waiting ?? [];
    if (share === null || entry === undefined) return;
    share.waiting.delete(entry);
    share.running += 1;
    this.#running.add(entry);
    this.#shares.delete(share.owner);
    this.#shares.set(share.owner, share);
    entry.cancel = entry.dial((result) => this.#settle(share, entry, result));
  }

  /** Returns false if the dial has already ended. */
  #remove(share: Share<Link>, entry: Entry<Link>): boolean {
    if (this.#running.delete(entry)) share.running -= 1;
    else if (!share.waiting.delete(entry)) return false;
    if (share.running + share.waiting.size === 0) this.#shares.delete(share.owner);
    return true;
  }

  #settle(share: Share<Link>, entry: Entry<Link>, result: Link | DialFailure): void {
    if (typeof result === 'string') this.#failWaiting(result);
    if (this.#remove(share, entry)) entry.done(result);
    this.#startNext();
  }

  /** Waiting dials share a failure, so that each does not wait for a dead peer in turn. */
  #failWaiting(failure: DialFailure): void {
    const all = [...this.#shares.values()].map((share) => ({ share, entries: [...share.waiting] }));
    for (const { share, entries } of all)
      for (const entry of entries)
        if (share.waiting.has(entry) && this.#remove(share, entry)) entry.done(failure);
  }
}
