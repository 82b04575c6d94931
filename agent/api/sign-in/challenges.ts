import { randomBytes } from 'node:crypto';
import { isStamped, stamp } from './stamp.ts';

const VALID_MS = 5 * 60_000;

/** Single-use challenges for passkeys. Only used ones are stored, so strangers can neither fill memory nor evict one. */
export class Challenges {
  readonly #key = randomBytes(32).toString('hex');
  readonly #used = new Set<string>();

  /** @returns base64url */
  create(purpose: string, now: number): string {
    return Buffer.from(stamp(this.#key + purpose, String(now + VALID_MS))).toString('base64url');
  }

  /** Call it after the signature has been checked. Returns false for a foreign, expired or used challenge. */
  use(purpose: string, challenge: string, now: number): boolean {
    const isExpired = (stamped: string): boolean => Number.parseInt(stamped, 10) <= now;
    for (const old of this.#used) if (isExpired(old)) this.#used.delete(old);
    const text = Buffer.from(challenge, 'base64url').toString();
    if (!isStamped(this.#key + purpose, text) || isExpired(text) || this.#used.has(text)) return false;
    this.#used.add(text);
    return true;
  }
}
