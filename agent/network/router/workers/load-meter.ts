/** Measures the share of time in which this process was not waiting for events. */
export class LoadMeter {
  /** The last result of `measure`. */
  load = 0;
  #before = performance.eventLoopUtilization();

  /** Covers the time since the last call. */
  measure(): number {
    const now = performance.eventLoopUtilization();
    // The difference between two equal samples is NaN.
    this.load = performance.eventLoopUtilization(now, this.#before).utilization || 0;
    this.#before = now;
    return this.load;
  }
}
