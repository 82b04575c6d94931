import type { DynoId } from '../../src/ids.ts';
import type { ClockQueue } from './clock-queue.ts';

const POLL_MS = 200;

/** A host's uptime clock, and the guards that kill its leased dynos by that clock. Both outlive the agent. */
export class SimGuards {
  /** How late a guard kills. Tests raise it to break the lease. */
  lateMs = 0;
  readonly #clock: ClockQueue;
  readonly #ends = new Map<DynoId, number>();
  #pace = { since: 0, uptime: 0, rate: 1 };

  constructor(clock: ClockQueue) {
    this.#clock = clock;
  }

  get uptime(): number {
    const { since, uptime, rate } = this.#pace;
    return uptime + (this.#clock.now - since) * rate;
  }

  drift(rate: number): void {
    this.#pace = { since: this.#clock.now, uptime: this.uptime, rate };
  }

  extend(dyno: DynoId, until: number): void {
    if (this.holds(dyno)) this.#ends.set(dyno, until);
  }

  endOf(dyno: DynoId): number {
    return this.#ends.get(dyno) ?? 0;
  }

  /** True for a dyno without a lease, too. */
  holds(dyno: DynoId): boolean {
    return this.uptime < (this.#ends.get(dyno) ?? Infinity) + this.lateMs;
  }

  watch(dyno: DynoId, lives: () => boolean, kill: () => void): void {
    if (!this.#ends.has(dyno) || !lives()) return;
    if (this.holds(dyno)) this.#clock.after(POLL_MS, () => this.watch(dyno, lives, kill));
    else kill();
  }
}
