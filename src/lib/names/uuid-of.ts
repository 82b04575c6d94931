import { createHash } from 'node:crypto';

/**
 * A deterministic UUID (version 8). Heroku's clients expect UUIDs, but Kith identifies releases and slugs by hash, and
 * formations and users by name.
 */
export function uuidOf(kind: string, name: string): string {
  const hex = createHash('sha256').update(`${kind}:${name}`).digest('hex');
  const variant = ((parseInt(hex.charAt(16), 16) & 3) | 8).toString(16);
  return [
    hex.slice(0, 8),
    hex.slice(8, 12),
    `8${hex.slice(13, 16)}`,
    `${variant}${hex.slice(17, 20)}`,
    hex.slice(20, 32),
  ].join('-');
}
