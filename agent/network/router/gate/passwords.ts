/*
 * Checks the passwords of basic auth. A hash is slow on purpose, so:
 *
 * - Once a user's password has matched, the process keeps a fast digest of it, and never hashes for that user again.
 * - One hash runs at a time, off the event loop. A wrong password is followed by a rest.
 * - Each client has a few wrong guesses per app. After those, even the right password must wait.
 */
import { hash as digestOf, randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { matchesHash } from '../../../lib/password-hash.ts';

export type PasswordVerdict = 'right' | 'wrong' | 'too-many';

const GUESSES_MAX = 10;
const GUESS_EVERY_MS = 3_000;
const WAITING_MAX = 32;
/** Wrong passwords take at most a fifth of one core. */
const REST_PER_WORK = 4;
const REMEMBERED_MAX = 10_000;

export class Passwords {
  readonly #salt = randomBytes(16);
  /** The digest of the right password, by its hash. */
  readonly #known = new Map<string, string>();
  /** When each guesser has all guesses back, in monotonic ms. */
  readonly #forgivenAt = new Map<string, number>();
  /** A browser sends the same password in several requests at once. */
  readonly #waiting = new Map<string, Promise<boolean>>();
  #turn: Promise<unknown> = Promise.resolve();

  /**
   * @param hash null for an unknown user
   * @param guesser names the client and the app
   */
  check(
    password: Buffer,
    hash: string | null,
    guesser: string,
    now: number,
  ): PasswordVerdict | Promise<PasswordVerdict> {
    const digest = digestOf('sha256', Buffer.concat([this.#salt, password]), 'base64');
    const key = `${hash} ${digest}`;
    const running = this.#waiting.get(key);
    if (running !== undefined) return running.then(verdictOf);
    const forgivenAt = Math.max(now, this.#forgivenAt.get(guesser) ?? 0);
    if (forgivenAt - now > (GUESSES_MAX - 1) * GUESS_EVERY_MS) return 'too-many';
    const known = hash === null ? '' : this.#known.get(hash);
    if (known === digest) return 'right';
    if (known === undefined && this.#waiting.size >= WAITING_MAX) return 'too-many';
    remember(this.#forgivenAt, guesser, forgivenAt + GUESS_EVERY_MS);
    if (hash === null || known !== undefined) return 'wrong';
    const matching = this.#match(password, hash).then((isRight) => {
      this.#waiting.delete(key);
      if (!isRight) return false;
      remember(this.#known, hash, digest);
      remember(this.#forgivenAt, guesser, (this.#forgivenAt.get(guesser) ?? 0) - GUESS_EVERY_MS);
      return true;
    });
    this.#waiting.set(key, matching);
    return matching.then(verdictOf);
  }

  #match(password: Buffer, hash: string): Promise<boolean> {
    let startedAt = 0;
    const matching = this.#turn.then(() => {
      startedAt = performance.now();
      return matchesHash(password, hash).catch(() => false);
    });
    this.#turn = matching.then(async (isRight) => {
      if (!isRight) await sleep((performance.now() - startedAt) * REST_PER_WORK);
    });
    return matching;
  }
}

function verdictOf(isRight: boolean): PasswordVerdict {
  return isRight ? 'right' : 'wrong';
}

function remember<T>(map: Map<string, T>, key: string, value: T): void {
  map.delete(key);
  if (map.size >= REMEMBERED_MAX) map.delete(map.keys().next().value ?? '');
  map.set(key, value);
}
