/** The Engine needs at least this long to fill a log file. */
const FILE_US_MIN = 100_000;
/** The Engine queues 4,096 entries for a reader. Until that queue is full, a slow reader does not hold it back. */
const LATE_ENTRIES_MIN = 4_000;

/**
 * Tells when a followed log may have skipped lines. A request delivers all stored entries without a hole. After that, a
 * follower that is behind jumps from the end of its file to the newest file, and the client is not told. Engine 20.10
 * can also stall there. In both cases the files still exist, so a new request recovers the lines.
 * @see https://github.com/moby/moby/blob/master/daemon/logger/loggerutils/follow.go
 */
export class SkipWatch {
  readonly #askedUs: number;
  /** A flood may go on while the Engine scans its files for this request, so one late entry is enough for doubt. */
  #followsFlood: boolean;
  #lastUs = 0;
  #lateEntries = 0;

  /** @param askedUs when the log was requested. The Engine stamps entries with the same clock. */
  constructor(askedUs: number, previous?: SkipWatch) {
    this.#followsFlood = previous !== undefined && previous.#lateEntries >= LATE_ENTRIES_MIN;
    this.#askedUs = askedUs;
  }

  get isBehind(): boolean {
    return this.#lateEntries >= LATE_ENTRIES_MIN || (this.#followsFlood && this.#lastUs > this.#askedUs);
  }

  /** Records the next entry. Returns false if a whole file may be missing before it. */
  accept(timeUs: number, nowUs: number): boolean {
    if (this.isBehind && timeUs > this.#askedUs && timeUs - this.#lastUs >= FILE_US_MIN) return false;
    this.#lastUs = Math.max(this.#lastUs, timeUs);
    this.#lateEntries = nowUs - timeUs >= FILE_US_MIN ? this.#lateEntries + 1 : 0;
    if (this.#lateEntries === 0) this.#followsFlood = false;
    return true;
  }
}
