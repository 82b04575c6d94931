/** Smaller reads do not start a measurement, so ordinary requests never pay for one. */
export const PACED_BYTES_MIN = 64 * 1024;

/** A client's socket can buffer a few MiB at once, however slow the client is. */
const SAMPLE_BYTES = 8 * 1024 * 1024;
/** About 200 MiB/s. A slower transfer takes little CPU time anyway. */
const SAMPLE_MS = 40;

/** Detects a fast transfer on one connection. */
export class ReadPace {
  isFast = false;
  #bytes = 0;
  #since = -Infinity;

  /**
   * Counts a read, and returns whether it changed `isFast`.
   * @param now monotonic ms
   */
  add(bytes: number, now: number): boolean {
    this.#bytes += bytes;
    const isLate = now - this.#since > SAMPLE_MS;
    if (!isLate && this.#bytes < SAMPLE_BYTES) return false;
    const wasFast = this.isFast;
    this.isFast = !isLate;
    this.#bytes = 0;
    this.#since = now;
    return this.isFast !== wasFast;
  }
}
