/*
 * WebDAV's MOVE and COPY name their target as a URL. Behind TLS it says `https`, and a server that sees plain HTTP takes
 * it for another server's: nginx answers 400, and Apache 502. No one spelling suits all servers, because those that trust
 * X-Forwarded-Proto need `https`, and Apache rejects a bare path. So the app first gets the request as it was sent, and
 * gets it with `http` only after such a refusal. Both methods are idempotent (RFC 4918 9.8 and 9.9).
 */
import type { ClientStory } from './client-story.ts';
import { withHeaders } from './http1/edit-head.ts';
import { valueOf } from './http1/http-syntax.ts';
import type { RequestHead } from './http1/request-head.ts';

/** The request to send after the app has answered `status`, or null if that answer stands. */
export function withPlainDestination(
  head: RequestHead,
  client: ClientStory,
  status: number,
): RequestHead | null {
  if ((status !== 400 && status !== 502) || (head.method !== 'MOVE' && head.method !== 'COPY')) return null;
  if (client.protocol !== 'https' || head.body !== 0) return null;
  const [, authority, path] =
    /^https:\/\/([^/]+)(\/.*)$/i.exec(valueOf(head.headers, 'destination') ?? '') ?? [];
  if (authority === undefined || ![head.host, client.host].map(plainHost).includes(plainHost(authority)))
    return null;
  return withHeaders(head, [['Destination', `http://${head.host}${path}`]]);
}

function plainHost(authority: string): string {
  return authority.toLowerCase().replace(/:443$/, '');
}
