import { randomBytes } from 'node:crypto';
import type { Mirror, Moment } from './mirror.ts';
import type { Wire } from './wire.ts';

export type RestingFeed = {
  readonly wire: Wire;
  readonly mirrors: readonly Pick<Mirror, 'record' | 'measured'>[];
  /** Whether the writer may still feed these mirrors. */
  readonly isAdmitted: () => boolean;
  /** What the holder does after a round without changes, such as looking for deleted files. */
  readonly check: () => Promise<unknown>;
};

type Entry = RestingFeed & { checkedAt: number; isChecking: boolean };

const CHECK_MS = 10_000;

/** The holder's end of heartbeats (`heartbeat.ts`). Each connection has a random name, which only its writer learns. */
export class RestingFeeds {
  readonly #entries = new Map<string, Entry>();

  /** Returns the connection's name. */
  add(feed: RestingFeed): string {
    const name = randomBytes(9).toString('base64url');
    feed.wire.signal.throwIfAborted();
    this.#entries.set(name, { ...feed, checkedAt: performance.now() + CHECK_MS, isChecking: false });
    feed.wire.signal.addEventListener('abort', () => this.#entries.delete(name), { once: true });
    return name;
  }

  /** Notes that these feeds had no changes after `mark`. Returns a byte for each: 1, or 0 if it needs a whole round. */
  hear(names: readonly string[], mark: Moment): Uint8Array {
    return Uint8Array.from(names, (name) => Number(this.#accept(this.#entries.get(name), mark)));
  }

  #accept(entry: Entry | undefined, mark: Moment): boolean {
    // A check that lasts from one beat to the next may hang on the disk, and such a mirror is not current.
    if (entry === undefined || entry.isChecking || !entry.isAdmitted()) return false;
    const { wire, mirrors } = entry;
    if (mirrors.some(({ record, measured }) => record.instant === null || measured === null)) return false;
    for (const mirror of mirrors)
      if (mark.monotonic > (mirror.measured?.monotonic ?? 0)) mirror.measured = mark;
    wire.rest();
    // All checks fall on the same beat.
    if (Math.floor(mark.monotonic / CHECK_MS) > Math.floor(entry.checkedAt / CHECK_MS)) {
      [entry.checkedAt, entry.isChecking] = [mark.monotonic, true];
      entry.check().then(
        () => (entry.isChecking = false),
        (error: unknown) => wire.refuse(error),
      );
    }
    return true;
  }
}
