export type CompressionLimits = {
  /** The share of one core that a router process spends on compression in the long run. */
  readonly compressionShare: number;
  /** The CPU time that it may spend at once, after a quiet time. */
  readonly compressionBurstMs: number;
  /** Responses that it compresses at the same time. Each keeps less than 128 KiB between two reads. */
  readonly compressionsMax: number;
};

/** Bounds the CPU time and the memory of compression. All times are monotonic ms. */
export class CompressionBudget {
  readonly #limits: CompressionLimits;
  #leftMs: number;
  #filledAt = 0;
  #responses = 0;

  constructor(limits: CompressionLimits) {
    this.#limits = limits;
    this.#leftMs = limits.compressionBurstMs;
  }

  /** Returns whether another response may be compressed. If so, call `leave` once it has ended. */
  enter(now: number): boolean {
    if (this.#responses >= this.#limits.compressionsMax || !this.hasTime(now)) return false;
    this.#responses += 1;
    return true;
  }

  leave(): void {
    this.#responses -= 1;
  }

  hasTime(now: number): boolean {
    const { compressionShare, compressionBurstMs } = this.#limits;
    this.#leftMs = Math.min(compressionBurstMs, this.#leftMs + (now - this.#filledAt) * compressionShare);
    this.#filledAt = now;
    return this.#leftMs > 0;
  }

  spend(cpuMs: number): void {
    this.#leftMs -= cpuMs;
  }
}
