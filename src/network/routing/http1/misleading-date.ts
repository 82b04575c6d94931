import type { TimeSpan } from '../../../ledger/releases/file-times.ts';
import { withHeaders } from './edit-head.ts';
import { valueOf } from './http-syntax.ts';
import type { RequestHead } from './request-head.ts';

/** Removes `If-Modified-Since` if its date is in one of the spans. See `RouteTable.misleadingDates`. */
export function withoutMisleadingDate(
  head: RequestHead,
  spans: readonly TimeSpan[] | undefined,
): RequestHead {
  if (spans === undefined) return head;
  const ms = Date.parse(valueOf(head.headers, 'if-modified-since') ?? '');
  const misleads = spans.some(({ firstMs, lastMs }) => firstMs <= ms && ms <= lastMs);
  return misleads ? withHeaders(head, [['If-Modified-Since', null]]) : head;
}
