import { timingSafeEqual } from 'node:crypto';
import { PlatformError } from '../../src/errors.ts';
import type { Token } from '../../src/ledger/access/access-types.ts';
import { isExpired, tokenHash } from '../../src/api/people/token.ts';

/**
 * Looks up the token in the `Authorization` header: `Bearer TOKEN`, or Basic with any user name and the token as
 * password (as git sends it). Returns null if the token is missing, unknown, revoked or expired.
 * @param now this peer's wall clock, in ms
 */
export function authenticate(header: string | undefined, tokens: Iterable<Token>, now: number): Token | null {
  const text = tokenOf(header);
  // A ledger may hold the hash of an emptied or zeroed token file.
  if (text === null || text.replaceAll('\0', '') === '') return null;
  const hash = Buffer.from(tokenHash(text), 'hex');
  let found: Token | null = null;
  // Compare against every token in constant time, so that timing does not reveal where a hash differs.
  for (const token of tokens) {
    const known = Buffer.from(token.hash, 'hex');
    if (known.length === hash.length && timingSafeEqual(known, hash) && !token.revoked) found = token;
  }
  return found === null || isExpired(found, now) ? null : found;
}

/** Uses Heroku's message, which its clients match on. */
export function unauthorized(): PlatformError {
  return new PlatformError('unauthorized', 'Invalid credentials provided.', {
    hint: 'Send a token as `Authorization: Bearer TOKEN`. Create one with `kith tokens:create USER`',
  });
}

/** Extracts the token from the header without validating it. */
export function tokenOf(header: string | undefined): string | null {
  const [, scheme = '', value = ''] = /^(bearer|basic)\s+(\S+)\s*$/i.exec(header ?? '') ?? [];
  if (scheme === '') return null;
  if (scheme.toLowerCase() === 'bearer') return value;
  const pair = Buffer.from(value, 'base64').toString('utf8');
  const colon = pair.indexOf(':');
  return colon === -1 ? null : pair.slice(colon + 1);
}
