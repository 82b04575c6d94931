import { backOffMs, NO_JITTER, type BackOff } from '../../../src/back-off.ts';
import { PlatformError } from '../../../src/errors.ts';

type Failures = { count: number; at: number };

const FREE_MAX = 5;
const WAIT: BackOff = { firstMs: 1_000, maxMs: 60_000 };
/** How long failures are remembered. A provider that received its new password late starts afresh after this. */
const KEPT_MS = 15 * 60_000;
const KEYS_MAX = 1_000;

/**
 * Slows down password guessing. After five failed logins for one provider from one address, that address must wait.
 * Each further failure doubles the wait, up to a minute. Tokens cannot be guessed, so they are not throttled.
 */
export class FailedLogins {
  readonly #failures = new Map<string, Failures>();
  readonly #now: () => number;

  /** @param now a monotonic clock, in ms */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  /**
   * Call before checking the password, so that attempts during the wait reveal nothing.
   * @throws PlatformError `rate_limit`
   */
  mustNotWait(service: string, address: string): void {
    const known = this.#failures.get(keyOf(service, address));
    if (known === undefined || known.count < FREE_MAX) return;
    const waitMs = backOffMs(WAIT, known.count - FREE_MAX + 1, NO_JITTER);
    const leftMs = known.at + waitMs - this.#now();
    if (leftMs <= 0) return;
    throw new PlatformError(
      'rate_limit',
      `Too many failed logins for "${service}": ${known.count} wrong passwords from this address`,
      { hint: `Try again in ${Math.ceil(leftMs / 1_000)} s, with the password from the provider's manifest` },
    );
  }

  note(service: string, address: string): void {
    const now = this.#now();
    const key = keyOf(service, address);
    const before = this.#failures.get(key);
    const count = before === undefined || now - before.at > KEPT_MS ? 1 : before.count + 1;
    // Move the key to the end of the map, so that the oldest entries are evicted first.
    this.#failures.delete(key);
    this.#failures.set(key, { count, at: now });
    for (const [other, { at }] of this.#failures) {
      if (now - at <= KEPT_MS && this.#failures.size <= KEYS_MAX) return;
      this.#failures.delete(other);
    }
  }
}

function keyOf(service: string, address: string): string {
  return `${service} ${address}`;
}
