/*
 * A strong ETag names exact bytes, so a compressed body needs its own (RFC 9110 8.8.3.3). The router marks the app's tag,
 * and removes the mark when the tag comes back. A weak tag could not serve here: If-Match never accepts one, and the
 * router could not tell it from the app's own weak tags.
 */
import { withValues } from '../http1/edit-head.ts';
import { valueOf } from '../http1/http-syntax.ts';
import type { RequestHead } from '../http1/request-head.ts';
import { acceptsGzip } from './accepts-gzip.ts';

/** Servers behind the router use `-gzip` themselves. */
export const TAG_MARK = '-kith-gzip"';

/** `If` is WebDAV's. `If-Range` keeps the mark, so that the app does not continue a compressed body with plain bytes. */
const CONDITIONS: ReadonlySet<string> = new Set(['if-match', 'if-none-match', 'if']);

/** Returns null unless `tag` is one valid strong ETag. */
export function markedTag(tag: string): string | null {
  return /^"[^"]*"$/.test(tag) ? tag.slice(0, -1) + TAG_MARK : null;
}

/** Gives the conditions of a request the tags that the app knows. */
export function withAppTags(head: RequestHead): RequestHead {
  const { method, headers, text } = head;
  if (!text.includes(TAG_MARK) || valueOf(headers, 'range') !== null) return head;
  // A cache may ask for a client without gzip. A 304 would make it answer with its compressed copy.
  if ((method === 'GET' || method === 'HEAD') && !acceptsGzip(valueOf(headers, 'accept-encoding')))
    return head;
  return withValues(head, ({ key, value }) =>
    CONDITIONS.has(key) ? value.replaceAll(TAG_MARK, '"') : value,
  );
}
