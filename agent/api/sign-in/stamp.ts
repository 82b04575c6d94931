import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';

/** Adds a random part and a MAC to a text, so that a peer recognizes it later without storing it. */
export function stamp(key: string, text: string): string {
  return withMac(key, `${text}.${randomBytes(16).toString('base64url')}`);
}

export function isStamped(key: string, stamped: string): boolean {
  const found = Buffer.from(stamped);
  const expected = Buffer.from(withMac(key, stamped.slice(0, stamped.lastIndexOf('.'))));
  return found.length === expected.length && timingSafeEqual(found, expected);
}

function withMac(key: string, text: string): string {
  return `${text}.${createHmac('sha256', key).update(text).digest('base64url')}`;
}
