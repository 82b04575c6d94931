import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { PlatformError } from '../../src/errors.ts';

/** The ETag of a response body, for conditional reads and writes. */
export function etagOf(body: string | Buffer): string {
  return `"${createHash('sha256').update(body).digest('base64url').slice(0, 32)}"`;
}

/** Whether the client already has this response and should get a 304. */
export function isFresh({ headers }: IncomingMessage, etag: string): boolean {
  return names(headers['if-none-match'], etag);
}

/**
 * @param etag the resource's current ETag, or null if it has none
 * @throws PlatformError `precondition_failed` if the request has an `If-Match` header that does not match
 */
export function mustMatch({ headers }: IncomingMessage, etag: string | null): void {
  const wanted = headers['if-match'];
  if (wanted === undefined || (etag !== null && names(wanted, etag))) return;
  throw new PlatformError('precondition_failed', 'The resource has changed since you read it', {
    hint: 'Read it again, and send its new ETag as If-Match',
  });
}

/** Whether the header is `*` or lists the ETag. Weak and strong tags are treated alike. */
function names(header: string | undefined, etag: string): boolean {
  const tags = (header ?? '').split(',').map((tag) => tag.trim().replace(/^W\//, ''));
  return tags.includes('*') || tags.includes(etag);
}
