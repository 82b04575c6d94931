/** yamux's own window. All streams share one TCP connection, so a probe may wait behind this much of each. */
export const NARROW_WINDOW_BYTES = 256 * 1024;
export const WIDE_WINDOW_BYTES = 1024 * 1024;

/** Twice the wide window, so that one burst after a stall cannot pass for speed. */
const SAMPLE_BYTES = 2 * WIDE_WINDOW_BYTES;
/** At this speed, the wide window delays a probe by 250 ms at most. */
const SAMPLE_MS = 500;

/** Chooses how far yamux may widen one stream's window. By itself, yamux would also widen it on a slow link that stalls. */
export class StreamWindow {
  #bytes = NARROW_WINDOW_BYTES;
  #sampledBytes = 0;
  #sampledSince = -Infinity;

  /** Returns the limit after `receivedBytes` more have arrived. `now` is in monotonic ms. */
  next(receivedBytes: number, now: number): number {
    this.#sampledBytes += receivedBytes;
    const isSlow = now - this.#sampledSince > SAMPLE_MS;
    if (isSlow || this.#sampledBytes >= SAMPLE_BYTES) {
      this.#bytes = isSlow ? NARROW_WINDOW_BYTES : WIDE_WINDOW_BYTES;
      this.#sampledBytes = 0;
      this.#sampledSince = now;
    }
    return this.#bytes;
  }
}
