import { randomBytes } from 'node:crypto';
import type { SignInResource } from '../../../src/api/monitoring/overview.ts';
import { isoTime } from '../../../src/lib/text/iso-time.ts';
import { notFound } from '../../../src/errors.ts';

const VALID_MS = 5 * 60_000;
const LINKS_PER_USER_MAX = 10;

type SignIn = { readonly user: string; readonly token: string; readonly expiresAt: number };

/** Single-use links that hand a token to a browser, so that the token stays out of its history and command line. */
export class SignIns {
  readonly #bySecret = new Map<string, SignIn>();

  /** Drops the user's oldest link if they have too many. */
  create(user: string, token: string, now: number): SignInResource {
    this.#expire(now);
    const own = [...this.#bySecret].filter(([, signIn]) => signIn.user === user);
    for (const [old] of own.slice(0, 1 - LINKS_PER_USER_MAX)) this.#bySecret.delete(old);
    const secret = randomBytes(24).toString('base64url');
    const expiresAt = now + VALID_MS;
    this.#bySecret.set(secret, { user, token, expiresAt });
    return { path: `/#/sign-in/${secret}`, expires_at: isoTime(expiresAt) };
  }

  /** @returns the token */
  use(secret: string, now: number): string {
    this.#expire(now);
    const found = this.#bySecret.get(secret);
    this.#bySecret.delete(secret);
    if (found !== undefined) return found.token;
    throw notFound(
      'sign_in',
      'This sign-in link has expired or was already used',
      'Run `kith dashboard` again',
    );
  }

  #expire(now: number): void {
    for (const [secret, { expiresAt }] of this.#bySecret) if (expiresAt <= now) this.#bySecret.delete(secret);
  }
}
